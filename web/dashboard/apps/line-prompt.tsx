import type { App, AppInfo } from '../../client/api/app-types.ts';
import { parseAppCall } from '../../data/text/parse-app-call.ts';
import { formatMultiline } from '../../data/text/format.ts';
import { CallsCard } from './calls-card.tsx';

export const PlainResponse = ({ answer }: { answer: unknown }) =>
  answer === undefined || answer === '' ? (
    <p className="mute">Done.</p>
  ) : (
    <pre>{typeof answer === 'string' ? answer : formatMultiline(answer)}</pre>
  );

/** The default prompt, for apps that have no page of their own. */
export const LinePrompt = ({ app, runtime }: { app: App; runtime: AppInfo['runtime'] }) => (
  <CallsCard
    label="Your call"
    help={
      runtime === 'js'
        ? 'Type a call below. JSON is sent as its value, anything else as text.'
        : 'Type a line below. The program reads it, and what it prints appears here.'
    }
    send={async (line) => <PlainResponse answer={await app.call(parseAppCall(line, runtime))} />}
  />
);
