import { useCallback, useMemo, useState } from 'react';
import { withoutSourceMap } from '../../data/text/code/attached-source.ts';
import { bundleSourceOf } from '../../data/text/code/bundle-source.ts';
import { writtenSourceOf } from '../../data/text/code/lazy-compiler.ts';
import { withoutTaskMark } from '../../data/text/code/task-passing.ts';
import { useLoaded } from '../shell/use-loaded.ts';
import { BundleCode } from './bundle-code.tsx';
import { CodeText } from './code-text.tsx';
import { Skeleton } from './widgets.tsx';

interface ModuleCodeProps {
  readonly label: string;
  readonly code: string;
  readonly isAuthor: boolean;
}

/** Shows a JavaScript module as it runs, and as it was written if it carries its source. */
export function ModuleCode(props: ModuleCodeProps) {
  const { label, code, isAuthor } = props;
  const source = useMemo(() => bundleSourceOf(code), [code]);
  const javascript = withoutSourceMap(code);
  if (javascript === code) return <CodeText label={label} text={code} />;
  if (source === undefined) return <TypedCode {...props} />;
  return <BundleCode label={label} javascript={javascript} source={source} isAuthor={isAuthor} />;
}

/**
 * Confirming the TypeScript needs the compiler, which a stranger's text can keep busy, so it is only
 * shown at once to the code's author.
 */
function TypedCode({ label, code, isAuthor }: ModuleCodeProps) {
  const [wantsSource, setWantsSource] = useState(isAuthor);
  const { value: source } = useLoaded(
    useCallback(async () => (wantsSource ? writtenSourceOf(code) : null), [code, wantsSource]),
  );
  if (wantsSource && source === null) return <Skeleton lines={5} label="The code is being read" />;
  const isUnverified = source === withoutTaskMark(code);
  const showsSource = wantsSource && !isUnverified;
  return (
    <>
      <CodeText label={label} text={showsSource ? source! : withoutSourceMap(code).trimStart()} />
      <p className="mute sm">
        {showsSource ? 'It runs without its types.' : 'This is the JavaScript that runs.'}{' '}
        {isUnverified ? (
          'The text that came with it could not be confirmed as its source.'
        ) : (
          <button type="button" className="link" onClick={() => setWantsSource(!wantsSource)}>
            {showsSource ? 'Show the JavaScript that runs' : 'Show it as it was written'}
          </button>
        )}
      </p>
    </>
  );
}
