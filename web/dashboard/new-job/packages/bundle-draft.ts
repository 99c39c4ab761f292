// Bundles a draft's code and reduce step with what they import, and keeps the versions in the draft.
import { descriptorOf } from '../../../client/api/runtimes.ts';
import type { JobSpec } from '../../../client/api/types.ts';
import { emptyLock, idOf, packagesIn, type Lock } from '../../../data/packages/npm-lock.ts';
import { compileModule, needsBundling } from '../../../data/text/code/lazy-compiler.ts';
import type { DashboardDeps } from '../../shell/deps.ts';
import { draftStore } from '../draft/draft-store.ts';
import { parseOptions } from '../draft/option-draft.ts';
import { modulesOf, type Draft } from '../draft/draft.ts';
import { resolveDraftFiles } from '../submit/resolve-files.ts';
import type { StepBundle, StepRequest } from './bundle-step.ts';
import { runBundling, type BundlingRun } from '../submit/bundling-store.ts';

export interface BundledDraft {
  /** The draft as it was written, with the versions that were used. */
  readonly draft: Draft;
  /** Each of these is absent if it runs as it is. */
  readonly code?: StepBundle | undefined;
  readonly reduce?: StepBundle | undefined;
  /** The ids of the packages that are used, although the form showed a list without them. */
  readonly unlisted: readonly string[];
}

/** No import is likely to name this file. */
const reducePath = 'reduce step.ts';

/** Any other lock may be a stranger's, and list whatever they like. */
const bundledLocks = new WeakSet<Lock>();

const isBundled = async (source: string) => needsBundling(await compileModule(source));
const idsIn = (locks: readonly Lock[]) => locks.flatMap(packagesIn).map(idOf);

/**
 * `key` identifies the draft in the store. An update ignores the draft's versions, but replaces them
 * only if it succeeds.
 * @throws Error with a user-facing message
 */
export async function bundleDraft(
  key: string,
  draft: Draft,
  deps: DashboardDeps,
  { signal, isUpdate = false }: { signal: AbortSignal; isUpdate?: boolean },
): Promise<BundledDraft> {
  const isJs = draft.runtime === 'js';
  const bundlesCode = isJs && (await isBundled(draft.code.js));
  const bundlesReduce =
    descriptorOf(draft.runtime).reducesIn === 'js' && (await isBundled(draft.reduce));

  const bundle = async (run: BundlingRun): Promise<BundledDraft> => {
    // A bundling that this one has waited for may have chosen versions.
    const { lock, reduceLock } = draftStore.draftAt(key) ?? draft;
    const step = async (request: StepRequest) => {
      const { bundleStep } = await import('./bundle-step.ts').catch(failToLoad);
      return bundleStep(isUpdate ? { ...request, lock: emptyLock } : request, deps, run);
    };
    const code = bundlesCode
      ? await step({
          files: modulesOf(draft),
          shared: await resolveDraftFiles(draft, deps),
          limits: parseOptions(draft).values['limits'] as JobSpec['limits'],
          lock,
        })
      : undefined;
    const reduce = bundlesReduce
      ? await step({
          files: [{ path: reducePath, text: draft.reduce }, ...(isJs ? modulesOf(draft) : [])],
          lock: reduceLock,
        })
      : undefined;
    const used = [code?.lock ?? emptyLock, reduce?.lock ?? emptyLock] as const;
    const listed = idsIn([lock, reduceLock]);
    const isVouched = [lock, reduceLock].every(
      (each) => bundledLocks.has(each) || packagesIn(each).length === 0,
    );
    for (const each of used) bundledLocks.add(each);
    return {
      draft: withLocks(key, draft, { lock: isJs ? used[0] : lock, reduceLock: used[1] }),
      code,
      reduce,
      unlisted: isVouched ? [] : idsIn(used).filter((id) => !listed.includes(id)),
    };
  };
  return bundlesCode || bundlesReduce
    ? runBundling(key, signal, bundle)
    : bundle({ signal, onProgress: () => undefined });
}

function failToLoad(): never {
  throw new Error('The bundler could not be loaded. Check your connection, and reload the page.');
}

type Locks = Pick<Draft, 'lock' | 'reduceLock'>;

/** Returns the store's own object unless the user has edited it, because edits are told by identity. */
function withLocks(key: string, draft: Draft, locks: Locks): Draft {
  const locked = { ...draft, ...locks };
  const isChanged = (name: keyof Locks) => {
    const stored = (draftStore.draftAt(key) ?? draft)[name];
    return stored !== locks[name] && idsIn([stored, locks[name]]).length > 0;
  };
  if (isChanged('lock') || isChanged('reduceLock')) draftStore.change(locks, key);
  const stored = draftStore.draftAt(key) ?? locked;
  const isEdited = (Object.keys(draft) as (keyof Draft)[]).some(
    (name) => !(name in locks) && stored[name] !== draft[name],
  );
  return isEdited ? locked : stored;
}
