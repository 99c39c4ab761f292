// What goes along with a draft's code, the packages that the site has for it included.
import { useEffect, useState } from 'react';
import { takesOption } from '../../api/runtimes.ts';
import type { ObjectRef } from '../../sdk/types.ts';
import type { Deps } from '../shell/deps.ts';
import { codeOf, filesOf, type Draft } from './draft.ts';
import type { DraftFile } from './draft-files.ts';

/** @throws Error that says which package is missing, and what to do */
export async function filesToSend(draft: Draft, { lull, packages: find }: Pick<Deps, 'lull' | 'packages'>): Promise<readonly DraftFile[]> {
  const files = filesOf(draft);
  if (!takesOption(draft.runtime, 'packages')) return files;
  const others = files.filter(({ role }) => role !== 'package');
  // A wheel is known by what is in it: one that is stored is read again.
  const given: File[] = [];
  for (const { role, path, from } of files)
    if (role === 'package' && from !== null) given.push(from instanceof File ? from : new File([await lull.get(from)], path));
  // Its own modules may import packages, too.
  const shared: Record<string, Blob | string> = {};
  for (const { path, from } of others)
    shared[path] = typeof from === 'string' && path.endsWith('.py') ? await lull.get(from) : (from ?? '');
  const read = async (ref: ObjectRef) => new Uint8Array(await (await lull.get(ref)).arrayBuffer());
  const { packages, problems } = await find(pythonOf(draft), given, shared, { read });
  if (problems.length > 0) throw new Error(problems.join(' '));
  const wheels = packages.filter((wheel) => wheel instanceof File);
  return [...others, ...wheels.map((wheel): DraftFile => ({ role: 'package', path: wheel.name, bytes: wheel.size, from: wheel }))];
}

/** The last step may need packages, too. */
const pythonOf = (draft: Draft) => `${codeOf(draft)}\n${draft.reduce}`;

const pauseMs = 700;

/** What the code imports and nobody has, once the person has stopped writing; undefined where nothing is missing. */
export function useMissingPackages(draft: Draft, deps: Deps): string | undefined {
  const [problem, setProblem] = useState<string>();
  const { runtime, files } = draft;
  const hasPackages = takesOption(runtime, 'packages');
  const code = hasPackages ? pythonOf(draft) : '';
  useEffect(() => {
    let wanted = true;
    const say = (found: string | undefined) => wanted && setProblem(found);
    const look = () =>
      filesToSend(draft, deps).then(
        () => say(undefined),
        (error: unknown) => say(error instanceof Error ? error.message : undefined),
      );
    const timer = setTimeout(() => void look(), pauseMs);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
    // oxlint-disable-next-line react/exhaustive-deps -- of the draft only these say what it needs
  }, [runtime, code, files, deps]);
  return hasPackages ? problem : undefined;
}
