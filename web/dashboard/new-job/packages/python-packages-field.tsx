// Shows a Python draft's packages whenever typing pauses, and saves their versions in the draft.
import { useEffect, useRef, useState } from 'react';
import type { PythonPackages, Suggestion } from '../../../client/sdk/runtimes/python-packages.ts';
import type { TrackTransfer } from '../../../client/sdk/storage/transfers.ts';
import { bytes } from '../../../data/text/format.ts';
import type { PackageVersion } from '../../components/package-list.tsx';
import { useDeps } from '../../shell/deps.ts';
import { draftStore } from '../draft/draft-store.ts';
import type { Draft } from '../draft/draft.ts';
import { explainFailure } from '../files/explain-failure.ts';
import { indexCache, pythonOf, pythonPackagesOf } from '../submit/resolve-files.ts';
import { submissions } from '../submit/submission-store.ts';
import { PackagesField } from './packages-field.tsx';

const debounceMs = 700;
/** Files that the browser has cached would only make the progress flicker. */
const progressAfterMs = 400;
const nothing: PythonPackages = { packages: [], errors: [] };

export function PythonPackagesField({
  draft,
  onChange,
}: {
  draft: Draft;
  onChange: (part: Partial<Draft>) => void;
}) {
  const deps = useDeps();
  const [found, setFound] = useState(nothing);
  const [progress, setProgress] = useState<string>();
  const [isSlow, setIsSlow] = useState(false);
  const [updates, setUpdates] = useState(0);
  const download = useRef<AbortController>(null);
  const [code, { files }, { key }] = [pythonOf(draft), draft, draftStore.current()];

  useEffect(() => {
    let isActive = true;
    const controller = (download.current = new AbortController());
    const show = (text: string) => isActive && setProgress(text);
    const track: TrackTransfer = (transfer) =>
      transfer((done, total) => show(`Downloading a package: ${bytes(done)} of ${bytes(total)} …`));
    const onWait = (names: readonly string[]) =>
      names.length > 0 && show(`Looking for ${names.join(', ')} …`);
    const resolve = async () => {
      const { signal } = controller;
      const result = await pythonPackagesOf(draft, deps, { track, onWait, signal }).catch(
        async (error: unknown): Promise<PythonPackages> => ({
          packages: [],
          errors: [
            signal.aborted ? 'The download was stopped.' : await explainFailure(error, draft),
          ],
        }),
      );
      if (!isActive) return;
      setProgress(undefined);
      setFound(result);
      // A typing error must not lose the versions.
      const versions = result.versions ?? (result.errors.length === 0 ? {} : draft.pythonVersions);
      const isNew = JSON.stringify(versions) !== JSON.stringify(draft.pythonVersions);
      if (isNew && !submissions.isBusy()) draftStore.change({ pythonVersions: versions }, key);
    };
    const timer = setTimeout(() => void resolve(), debounceMs);
    const slow = setTimeout(() => setIsSlow(true), debounceMs + progressAfterMs);
    // A download goes on, since the next resolution probably needs the same file.
    return () => {
      isActive = false;
      clearTimeout(timer);
      clearTimeout(slow);
      setIsSlow(false);
    };
    // oxlint-disable-next-line react/exhaustive-deps -- only these parts of the draft affect its packages
  }, [key, code, files, deps, updates]);

  const add = (suggestion: Suggestion) => {
    setFound({ ...found, errors: [] });
    onChange({ code: { ...draft.code, python: suggestion.addTo(draft.code.python) } });
  };

  return (
    <PackagesField
      packages={listOf(found, draft)}
      progress={isSlow ? progress : undefined}
      error={
        found.errors.length === 0 ? undefined : (
          <>
            <WithLinks text={found.errors.join(' ')} />
            {found.suggestions && (
              <span className="actions">
                {found.suggestions.map((one) => (
                  <button
                    key={one.name}
                    type="button"
                    className="btn ghost small"
                    onClick={() => add(one)}
                  >
                    Add {one.name} from PyPI
                  </button>
                ))}
              </span>
            )}
          </>
        )
      }
      onStop={() => download.current?.abort()}
      onUpdate={() => {
        indexCache.clear();
        onChange({ pythonVersions: {} });
        setUpdates(updates + 1);
      }}
    />
  );
}

/** The draft's own wheels are listed among its files. The script's packages come first. */
function listOf({ packages }: PythonPackages, { files, pythonVersions }: Draft): PackageVersion[] {
  const others = packages
    .filter((wheel) => !files.some(({ path }) => path === wheel.name))
    .map((wheel) => wheel.name.replace(/\.zip$/, '').split('-', 2) as [string, string])
    .map(([name, version]): [string, string] => [
      name.toLowerCase().replaceAll(/[_.]/g, '-'),
      version,
    ]);
  return [...new Map([...Object.entries(pythonVersions), ...others])].map(([name, version]) => ({
    name,
    version,
  }));
}

/** Turns URLs into links, so that a missing package is one click away. */
const WithLinks = ({ text }: { text: string }) =>
  text.split(/(https:\/\/[^\s]+)/).map((part, i) =>
    i % 2 === 0 ? (
      part
    ) : (
      <a key={part} href={part} target="_blank" rel="noreferrer">
        {decodeURIComponent(part.split('/').at(-1)!)}
      </a>
    ),
  );
