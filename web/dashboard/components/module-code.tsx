import { useCallback, useState } from 'react';
import { withoutSourceMap } from '../../data/text/code/attached-source.ts';
import { writtenSourceOf } from '../../data/text/code/lazy-compiler.ts';
import { useLoaded } from '../shell/use-loaded.ts';
import { CodeText } from './code-text.tsx';
import { Skeleton } from './widgets.tsx';

/**
 * Shows a JavaScript module as it runs, or as it was written in TypeScript. The latter needs the
 * compiler, which a stranger's text can keep busy, so it is only shown at once to the code's
 * author.
 */
export function ModuleCode({
  label,
  code,
  isAuthor,
}: {
  label: string;
  code: string;
  isAuthor: boolean;
}) {
  const [wantsSource, setWantsSource] = useState(isAuthor);
  const javascript = withoutSourceMap(code);
  const { value: source } = useLoaded(
    useCallback(async () => (wantsSource ? writtenSourceOf(code) : null), [code, wantsSource]),
  );
  if (javascript === code) return <CodeText label={label} text={code} />;
  if (wantsSource && source === null) return <Skeleton lines={5} label="The code is being read" />;
  const isUnverified = source === code;
  const showsSource = wantsSource && !isUnverified;
  return (
    <>
      <CodeText label={label} text={showsSource ? source! : javascript.trimStart()} />
      <p className="mute sm">
        {showsSource ? 'It runs without its types.' : 'This is the JavaScript that runs.'}{' '}
        {isUnverified ? (
          'The TypeScript that came with it could not be confirmed as its source.'
        ) : (
          <button type="button" className="link" onClick={() => setWantsSource(!wantsSource)}>
            {showsSource ? 'Show the JavaScript that runs' : 'Show it with its types'}
          </button>
        )}
      </p>
    </>
  );
}
