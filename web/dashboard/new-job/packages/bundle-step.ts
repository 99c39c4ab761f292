// Bundles a job's code or its reduce step, and attaches its source. Only code that imports loads this.
import type { JobSpec } from '../../../client/api/types.ts';
import { mapStack } from '../../../client/bundler/source-map.ts';
import type { Lock } from '../../../data/packages/npm-lock.ts';
import type { ModuleFile } from '../../../data/text/code/attached-source.ts';
import { attachBundleSource } from '../../../data/text/code/bundle-source.ts';
import { toJavaScript } from '../../../data/text/code/compile-module.ts';
import { bytes, formatTransfer } from '../../../data/text/format.ts';
import { codeBytesMax } from '../../../protocol/limits.ts';
import type { DashboardDeps } from '../../shell/deps.ts';
import { parsedCharsMax } from '../draft/code-validation.ts';
import { withFiles, type DraftFile } from '../draft/draft-files.ts';
import type { BundlingRun } from '../submit/bundling-store.ts';
import { mappingsOf } from './own-mappings.ts';

export interface StepRequest {
  /** The entry point comes first. */
  readonly files: readonly [ModuleFile, ...ModuleFile[]];
  /** A reduce step has none. */
  readonly shared?: readonly DraftFile[];
  /** The trial load may need the job's memory. */
  readonly limits?: JobSpec['limits'];
  readonly lock: Lock;
}

export interface StepBundle {
  readonly code: string;
  /** The job must share these files too. */
  readonly assets: readonly DraftFile[];
  readonly lock: Lock;
  readonly mapStack: (stack: string) => string;
}

type Deps = Pick<DashboardDeps, 'bundler' | 'trials' | 'lull'>;

/** The trial load holds all local files in memory, whereas a submission streams them. */
const loadedBytesMax = 256 * 2 ** 20;

/** The latest bundle of the code, and that of the reduce step. */
const latest = new Map<boolean, { readonly inputs: unknown[]; readonly bundle: StepBundle }>();

/** A bundle depends on the paths and sizes of the shared files, but not on their contents. */
const inputsOf = ({ files, shared = [], lock }: StepRequest) => [
  JSON.stringify([lock, shared.map(({ path, bytes: size }) => [path, size])]),
  ...files.flatMap(({ path, text }) => [path, text]),
];

/** @throws Error with a user-facing message */
export async function bundleStep(
  request: StepRequest,
  deps: Deps,
  run: BundlingRun,
): Promise<StepBundle> {
  const isReduce = request.shared === undefined;
  const [known, inputs] = [latest.get(isReduce), inputsOf(request)];
  if (known?.inputs.length === inputs.length && inputs.every((one, i) => one === known.inputs[i]))
    return known.bundle;
  const bundle = await build(request, deps, run);
  latest.set(isReduce, { inputs: inputsOf({ ...request, lock: bundle.lock }), bundle });
  return bundle;
}

async function build(
  { files: [entry, ...others], shared, lock, limits = {} }: StepRequest,
  deps: Deps,
  { signal, onProgress }: BundlingRun,
): Promise<StepBundle> {
  const script = {
    files: [entry, ...others].map(withoutTypes),
    shared: shared && Object.fromEntries(shared.map(({ path, bytes: size }) => [path, { size }])),
    lock,
  };
  const built = await deps.bundler(script, {
    signal,
    onProgress: (text) => onProgress(`${text} …`),
    async trialLoad(code, assets) {
      const files = withFiles(shared ?? [], asDraftFiles(assets));
      const local = files.reduce(
        (sum, { from }) => sum + (from instanceof File ? from.size : 0),
        0,
      );
      if (local > loadedBytesMax) return {};
      await deps.lull.ready;
      const thrown = await deps.trials.load({ code, files, limits }, signal, (loading) =>
        onProgress(
          `Loading the code${loading ? ` and its files: ${formatTransfer(loading)}` : ''} …`,
        ),
      );
      return { thrown };
    },
  });
  const files = [entry, ...others.filter(({ path }) => built.usedFiles.includes(path))] as const;
  const { map } = built;
  const code = attachBundleSource(built.code, {
    files,
    mappings: map ? mappingsOf(files, map) : '',
    lock: built.lock,
    assets: Object.keys(built.assets),
  });
  const { size } = new Blob([code]);
  if (size > codeBytesMax)
    throw new Error(
      `${entry.path} is ${bytes(size)} with its imports and a copy of your files, but the limit is ${codeBytesMax / 2 ** 20} MiB. Import less, or move data to shared files.`,
    );
  return {
    code,
    assets: asDraftFiles(built.assets),
    lock: built.lock,
    mapStack: (stack) => (map ? mapStack(stack, map) : stack),
  };
}

/** The form takes TypeScript under any name, whereas the bundler goes by a file's extension. */
function withoutTypes(file: ModuleFile): ModuleFile {
  if (!/\.[cm]?js$/i.test(file.path) || file.text.length > parsedCharsMax) return file;
  try {
    return { ...file, text: toJavaScript(file.text) };
  } catch {
    // It may be a script that is no valid module. Otherwise the bundler reports the error.
    return file;
  }
}

const asDraftFiles = (assets: Readonly<Record<string, File>>): DraftFile[] =>
  Object.entries(assets).map(([path, from]) => ({ role: 'data', path, bytes: from.size, from }));
