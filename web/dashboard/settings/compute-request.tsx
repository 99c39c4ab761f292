// An invite may ask its recipient to compute even while they use their machine. Nothing starts
// without an explicit yes.
import { useState, type ReactNode } from 'react';
import { useCommand, useDeps, useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { startDonating } from '../shell/start-donating.ts';
import { AboutSite } from './about-site.tsx';
import { inUseLimits } from './in-use-limits.ts';

const question =
  'The person who invited you asks: may this machine compute for the others, even while you use it?';
const whatYesMeans =
  'On one core while you use it, on more while nobody does, and on battery too. Stop it at any time on the Donate page.';

/**
 * The question for a dialog. `accepted` throws a message for the user until they have chosen,
 * because there is no default.
 */
export function useComputeRequest(asked: boolean): {
  readonly question: ReactNode;
  readonly accepted: () => boolean;
} {
  const [answer, setAnswer] = useState<boolean | null>(null);
  const option = (value: boolean, words: ReactNode) => (
    <label>
      <input
        type="radio"
        name="compute"
        checked={answer === value}
        onChange={() => setAnswer(value)}
      />
      <span>{words}</span>
    </label>
  );
  return {
    accepted() {
      if (asked && answer === null) throw new Error('Choose Yes or No first.');
      return asked && answer === true;
    },
    question: asked ? (
      <fieldset className="compute-question">
        <legend className="sm">{question}</legend>
        <AboutSite />
        {option(
          true,
          <>
            <b>Yes.</b> {whatYesMeans}
          </>,
        )}
        {option(
          false,
          <>
            <b>No.</b> This machine computes nothing unless you start donating yourself.
          </>,
        )}
      </fieldset>
    ) : null,
  };
}

/**
 * For a user who is already in the network: a notice, so that the linked page stays visible.
 * Renders nothing if they already compute while in use.
 */
export function ComputeRequestNotice() {
  const { lull, durable, profile } = useDeps();
  const resources = useSnapshot((snapshot) => snapshot.resources?.value);
  const { run, busy, error } = useCommand();
  if (resources === undefined || (resources.donating && resources.limits.coresInUse > 0))
    return null;
  const yes = async () => {
    await startDonating({ lull, durable }, inUseLimits(resources.limits));
    profile.invite.refuse();
  };
  return (
    <Notice tone="tide">
      {question} {whatYesMeans} <AboutSite />
      <span className="actions leading notice-actions">
        <button type="button" className="btn small" disabled={busy} onClick={() => run(yes)}>
          Yes
        </button>
        <button type="button" className="btn ghost small" onClick={() => profile.invite.refuse()}>
          No
        </button>
      </span>
      {error === '' ? null : <span className="sm wrong">{error}</span>}
    </Notice>
  );
}
