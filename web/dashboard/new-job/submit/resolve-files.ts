// Resolves the files to submit with a draft, including the Python packages that the site provides.
import { useEffect, useState } from 'react';
import { takesOption } from '../../../client/api/runtimes.ts';
import type { ObjectRef } from '../../../client/api/types.ts';
import type { DashboardDeps } from '../../shell/deps.ts';
import { codeOf, activeFilesOf, type Draft } from '../draft/draft.ts';
import type { DraftFile } from '../draft/draft-files.ts';

/** @throws Error that names the missing packages and the remedy */
export async function resolveDraftFiles(
  draft: Draft,
  { lull, packages: find }: Pick<DashboardDeps, 'lull' | 'packages'>,
): Promise<readonly DraftFile[]> {
  const files = activeFilesOf(draft);
  if (!takesOption(draft.runtime, 'packages')) return files;
  const others = files.filter(({ role }) => role !== 'package');
  // A wheel is identified by its contents, so a stored one is fetched again.
  const ownWheels: File[] = [];
  for (const { role, path, from } of files)
    if (role === 'package' && from !== null)
      ownWheels.push(from instanceof File ? from : new File([await lull.get(from)], path));
  // The user's own modules may import packages too.
  const shared: Record<string, Blob | string> = {};
  for (const { path, from } of others)
    shared[path] =
      typeof from === 'string' && path.endsWith('.py') ? await lull.get(from) : (from ?? '');
  const read = async (ref: ObjectRef) => new Uint8Array(await (await lull.get(ref)).arrayBuffer());
  const { packages, errors } = await find(pythonOf(draft), ownWheels, shared, { read });
  if (errors.length > 0) throw new Error(errors.join(' '));
  const wheels = packages.filter((wheel) => wheel instanceof File);
  return [
    ...others,
    ...wheels.map((wheel): DraftFile => ({
      role: 'package',
      path: wheel.name,
      bytes: wheel.size,
      from: wheel,
    })),
  ];
}

/** The reduce step may need packages too. */
const pythonOf = (draft: Draft) => `${codeOf(draft)}\n${draft.reduce}`;

const debounceMs = 700;

/**
 * A message about imports that no package provides, updated once typing pauses; undefined if none
 * is missing.
 */
export function useMissingPackages(draft: Draft, deps: DashboardDeps): string | undefined {
  const [error, setError] = useState<string>();
  const { runtime, files } = draft;
  const hasPackages = takesOption(runtime, 'packages');
  const code = hasPackages ? pythonOf(draft) : '';
  useEffect(() => {
    let isActive = true;
    const report = (found: string | undefined) => isActive && setError(found);
    const check = () =>
      resolveDraftFiles(draft, deps).then(
        () => report(undefined),
        (error: unknown) => report(error instanceof Error ? error.message : undefined),
      );
    const timer = setTimeout(() => void check(), debounceMs);
    return () => {
      isActive = false;
      clearTimeout(timer);
    };
    // oxlint-disable-next-line react/exhaustive-deps -- only these parts of the draft affect its packages
  }, [runtime, code, files, deps]);
  return hasPackages ? error : undefined;
}
