import { Fragment, useCallback, useState } from 'react';
import { withoutSourceMap } from '../../data/text/code/attached-source.ts';
import { writtenModulesOf } from '../../data/text/code/lazy-compiler.ts';
import { useLoaded } from '../shell/use-loaded.ts';
import { CodeText } from './code-text.tsx';
import { Skeleton } from './widgets.tsx';

/**
 * Shows a JavaScript module as it runs, or as it was written: with types, or as several files. The
 * latter needs the compiler, which a stranger's text can keep busy, so it is only shown at once to
 * the code's author.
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
  const { value: files } = useLoaded(
    useCallback(async () => (wantsSource ? writtenModulesOf(code) : null), [code, wantsSource]),
  );
  if (javascript === code) return <CodeText label={label} text={code} />;
  if (wantsSource && files === null) return <Skeleton lines={5} label="The code is being read" />;
  const isUnverified = files?.[0].text === code;
  const showsSource = wantsSource && !isUnverified;
  return (
    <>
      {(showsSource ? files! : [{ path: '', text: javascript.trimStart() }]).map(
        ({ path, text }) => (
          <Fragment key={path}>
            {path !== '' && <p className="sm file-name">{path}</p>}
            <CodeText label={path || label} text={text} />
          </Fragment>
        ),
      )}
      <p className="mute sm">
        {showsSource
          ? files!.length > 1
            ? 'These files run as one module.'
            : 'It runs without its types.'
          : 'This is the JavaScript that runs.'}{' '}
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
