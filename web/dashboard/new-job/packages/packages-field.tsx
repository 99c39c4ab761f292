import type { ReactNode } from 'react';
import { PackageList, type PackageVersion } from '../../components/package-list.tsx';

/** Shows the packages that a job's code uses, in any language. It is empty if there are none. */
export function PackagesField({
  packages,
  progress,
  error,
  onStop,
  onUpdate,
}: {
  packages: readonly PackageVersion[];
  /** What is being done now; undefined if nothing is. */
  progress: string | undefined;
  error: ReactNode;
  onStop: () => void;
  /** Chooses the versions again. */
  onUpdate: () => void;
}) {
  if (packages.length === 0 && progress === undefined && error === undefined) return null;
  return (
    <div className="field">
      <span className="label">Packages</span>
      {packages.length > 0 && <PackageList packages={packages} />}
      <span className="hint" aria-live="polite">
        {progress !== undefined ? (
          <>
            {progress}{' '}
            <button type="button" className="link" onClick={onStop}>
              Stop
            </button>
          </>
        ) : packages.length > 0 ? (
          <>
            Links and clones keep these versions.{' '}
            <button type="button" className="link" onClick={onUpdate}>
              Update versions
            </button>
          </>
        ) : null}
      </span>
      {error !== undefined && (
        <span className="hint wrong" role="alert">
          {error}
        </span>
      )}
    </div>
  );
}
