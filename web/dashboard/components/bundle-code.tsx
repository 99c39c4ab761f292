import { useState } from 'react';
import { packagesIn } from '../../data/packages/npm-lock.ts';
import type { BundleSource } from '../../data/text/code/bundle-source.ts';
import { bytes, count } from '../../data/text/format.ts';
import { CodeText } from './code-text.tsx';
import { FileTabs } from './file-tabs.tsx';
import { PackageList } from './package-list.tsx';

/** A stranger's code may claim any number of files and packages. */
const listedMax = 2_000;

/** Shows the files and packages that a bundle claims as its source, or else the bundle itself. */
export function BundleCode({
  label,
  javascript,
  source: { files, lock },
  isAuthor,
}: {
  label: string;
  javascript: string;
  source: BundleSource;
  isAuthor: boolean;
}) {
  const [showsBundle, setShowsBundle] = useState(false);
  const [chosen, choose] = useState(files[0].path);
  const file = files.find(({ path }) => path === chosen) ?? files[0];
  const paths = [...new Set(files.map(({ path }) => path))];
  const packages = packagesIn(lock);
  return (
    <>
      <p className="mute sm">
        {showsBundle
          ? 'This is the JavaScript that runs.'
          : isAuthor
            ? 'This code runs as one bundle with what it imports.'
            : 'The submitter says that the code was bundled from this source. Lull has not confirmed that.'}{' '}
        <button type="button" className="link" onClick={() => setShowsBundle(!showsBundle)}>
          {showsBundle
            ? 'Show its source'
            : `Show the JavaScript that runs (${bytes(javascript.length)})`}
        </button>
      </p>
      {showsBundle ? (
        <CodeText label={label} text={javascript} />
      ) : (
        <>
          {packages.length > 0 && <PackageList packages={packages.slice(0, listedMax)} />}
          {paths.length > 1 && (
            <FileTabs paths={paths.slice(0, listedMax)} shown={file.path} onShow={choose} />
          )}
          <CodeText key={file.path} label={label} text={file.text} />
          {Math.max(paths.length, packages.length) > listedMax && (
            <p className="mute sm">Only the first {count(listedMax)} are listed.</p>
          )}
        </>
      )}
    </>
  );
}
