// Has a job's engine load its code in the sandbox's Worker.
import { hexOf } from '../../web/lib/bytes/bytes.ts';
import type { pinLocaleAndTimeZone } from '../../web/data/values/pin-locale.ts';
import type { FileLike } from '../../web/lib/encoding/file-values.ts';
import { encodePlain, encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import { wasmMiBDefault } from '../../web/protocol/limits.ts';
import type {
  EngineFiles,
  FrameToWorker,
  ImportableEngine,
} from '../../web/protocol/sandbox/frame-messages.ts';
import type { SandboxError, SandboxJob } from '../../web/protocol/sandbox/sandbox-types.ts';
import type { CodeCache, Engine, Program, EngineContext } from '../engines/engine.ts';
import { instrumentScopes } from '../engines/instrument-scopes.ts';
import { js } from '../engines/js.ts';
import { describeThrown, LoadError } from '../item/describe-error.ts';
import { JobArgs } from '../item/item-args.ts';
import { itemRandom, type ItemRandom } from '../item/random.ts';
import { PackedFiles } from '../item/packed-files.ts';
import { SharedFiles } from './shared-file-reader.ts';
import { provideRandomUUID } from './random-uuid.ts';
import { seedGlobals } from '../item/seeded-globals.ts';
import { providePortableMath } from '../math/portable-math.ts';
import { replacePowers } from '../math/replace-powers.ts';
import { capWebAssembly } from './wasm-memory-limit.ts';
import { pollWebAssembly } from './wasm-termination.ts';
import { cancelTimers } from './gate-globals.ts';
import { provideImportStandIn, replaceDynamicImports } from './replace-dynamic-imports.ts';
import { hidePollsInError, hidePollsInFunctions } from './hide-polls.ts';
import { insertPolls, pollName } from './insert-polls.ts';
import { ExitOnUncaught } from './exit-on-uncaught.ts';
import { failsOnUncaught, uncaughtListenersKey } from '../../web/data/values/uncaught-errors.ts';
import { Meter } from '../item/usage-meter.ts';
import { nextTurn, type Realm } from './realm.ts';

/** What loading has produced. Every field exists from the start, so that no setter of the code's runs. */
export interface Loaded {
  /** Undefined until the code has loaded, and after a rewind. */
  task:
    | {
        readonly program: Program;
        readonly args: JobArgs;
        readonly files: SharedFiles;
        readonly packed: PackedFiles | undefined;
        readonly job: SandboxJob;
        readonly meter: Meter;
      }
    | undefined;
  /** Blocks while the relay wants the Worker to stop. Undefined if this browser cannot. */
  poll: (() => void) | undefined;
  isJavaScript: boolean;
  /** Encodes results and checkpoints. Other engines build theirs as records of Lull's own. */
  encodeOutput: typeof encodePlain;
  /** Only for a JavaScript job whose code may leave an error uncaught. */
  exitOnUncaught: ExitOnUncaught | undefined;
  /**
   * Behind `Math.random` and `crypto` in a seeded or checked JavaScript job: one stream while the
   * module loads, then one per item.
   */
  globalRandom: ItemRandom | undefined;
}

type OpenMessage = Extract<FrameToWorker, { t: 'open' }>;

interface OpenHooks {
  /** The globals that could not be scrubbed. */
  readonly unremovable: readonly string[];
  readonly chooseLocalSettings: ReturnType<typeof pinLocaleAndTimeZone>;
  readonly restartItem: () => object;
  readonly onReady: (job: SandboxJob) => void;
}

export interface JobLoader {
  readonly loaded: Loaded;
  /** Tells the relay whether the job is ready or has failed. Never rejects. */
  readonly open: (message: OpenMessage, hooks: OpenHooks) => Promise<void>;
  readonly describe: (thrown: unknown, index: number) => SandboxError;
  /** Rejects as soon as the code leaves an error uncaught. */
  readonly unlessExited: <T>(work: PromiseLike<T>) => PromiseLike<T>;
}

const BrowserBlob = Blob;
const createObjectURL = URL.createObjectURL.bind(URL);
const revokeObjectURL = URL.revokeObjectURL.bind(URL);
const decodeText = TextDecoder.prototype.decode.bind(new TextDecoder());
/** A bundle's `process.env.TZ` calls the global with this symbol (shims/node/own-process.ts). */
const setTimeZoneKey = 'lull.setTimeZone';
const randomAtLoadRefusal =
  'The module draws random numbers while it loads. With a seed, a generator created there would repeat in every worker: create it inside ' +
  "the function. If they are only constants or a library's id, add `export const allowRandomAtLoad = true`.";

const randomSeed = () => hexOf(crypto.getRandomValues(new Uint8Array(32)));

export function jobLoader({
  post,
  clockNow,
  bytesOf,
  pauseGate,
  gate,
  taskLog,
  pageRequests,
}: Realm): JobLoader {
  const loaded: Loaded = {
    task: undefined,
    poll: undefined,
    isJavaScript: false,
    encodeOutput: encodePlain,
    exitOnUncaught: undefined,
    globalRandom: undefined,
  };
  /**
   * The code's random blob URL. It is replaced in stacks, so that the same error reads the same on
   * every donor.
   */
  let codeUrl = '';
  /** The source behind that URL, if it has polls. */
  let polledSource: string | undefined;
  /** These outlast a rewind. */
  let loadedEngine: Engine | undefined;
  let loadedCodeCache: CodeCache | undefined;

  let hasEngineFailed = false;
  const startEngine = <T>(starting: Promise<T>): Promise<T> =>
    starting.catch((error: unknown) => {
      hasEngineFailed = true;
      throw error;
    });

  /** Once per Worker: neither the memory limit nor the polls can be lifted again. */
  async function loadEngine(
    { wasm }: SandboxJob,
    unremovable: readonly string[],
    memoryMiB: number,
    engine: ImportableEngine | undefined,
  ): Promise<Engine> {
    if (unremovable.length > 0)
      throw new LoadError(
        `The sandbox cannot remove these globals in this browser: ${unremovable.join(', ')}.`,
      );
    if (wasm === 'removed') Reflect.deleteProperty(globalThis, 'WebAssembly');
    if (wasm === 'polled') pollWebAssembly(WebAssembly);
    if (typeof WebAssembly !== 'undefined') capWebAssembly(WebAssembly, memoryMiB);
    return engine === undefined
      ? js
      : ((await startEngine(import(/* @vite-ignore */ engine.url))) as { readonly default: Engine })
          .default;
  }

  async function open(
    { url, job, engine, moduleUrls, codeCache }: OpenMessage,
    { unremovable, chooseLocalSettings, restartItem, onReady }: OpenHooks,
  ): Promise<void> {
    try {
      gate.open();
      codeUrl = url;
      chooseLocalSettings(job);
      loaded.isJavaScript = engine === undefined;
      loaded.encodeOutput =
        loaded.isJavaScript && job.formerValues !== true ? encodeValue : encodePlain;
      const memoryMiB = job.memoryMiB ?? wasmMiBDefault;
      const read: EngineContext['read'] = (file, from, end) => pageRequests.read(file, from, end);
      const shared = job.shared ?? [];
      const { open: start } = (loadedEngine ??= await loadEngine(
        job,
        unremovable,
        memoryMiB,
        engine,
      ));
      const code = typeof job.code === 'string' ? job.code : decodeText(job.code);
      if (engine === undefined) {
        const contained = replaceDynamicImports(job.app ? instrumentScopes(code) : code);
        if (contained !== code) provideImportStandIn(globalThis);
        const polled = job.withPolls ? withPolls(contained) : contained;
        // After the polls, which would take the power for a slow call, and poll in every iteration.
        const source = job.portableMath ? replacePowers(polled) : polled;
        if (job.portableMath) providePortableMath(globalThis);
        if (source !== code)
          codeUrl = createObjectURL(new BrowserBlob([source], { type: 'text/javascript' }));
        if (code.includes(setTimeZoneKey))
          Reflect.set(globalThis, Symbol.for(setTimeZoneKey), (timeZone: string) =>
            chooseLocalSettings({ ...job, timeZone }),
          );
        if (!job.app && failsOnUncaught(code)) {
          loaded.exitOnUncaught = new ExitOnUncaught();
          Reflect.set(
            globalThis,
            Symbol.for(uncaughtListenersKey),
            loaded.exitOnUncaught.listeners,
          );
        }
      }
      const packed = await PackedFiles.open(shared, read);
      const {
        epochMs,
        seed,
        version,
        checked,
        seeded,
        secretSeed,
        items,
        timeZone,
        formerIntegers,
      } = job;
      const engineContext = {
        url: codeUrl,
        code,
        shared,
        packed,
        codeCache: (loadedCodeCache ??= codeCache && (await openCodeCache(codeCache))),
        restartItem,
        moduleUrls: new Map(job.modules?.map((path, i) => [path, moduleUrls[i]!])),
        read,
        asset: assetsOf(engine?.assets ?? {}),
        log: (line: string) => taskLog.line([line]),
        memoryMiB,
        epochMs,
        seed,
        ...(version && { version }),
        ...(checked && { checked }),
        ...(job.votes && { votes: job.votes }),
        ...(job.keepFiles && { keepFiles: job.keepFiles }),
        ...(seeded && { seeded }),
        ...(secretSeed && { secretSeed }),
        ...(items !== undefined && { items }),
        ...(timeZone && { timeZone }),
        ...(formerIntegers && { formerIntegers }),
        app: job.app === true,
        isRewindable: job.isRewindable === true,
        cancelTimers,
        startEngine,
        elapsed: clockNow,
        nextTurn: () => nextTurn(gate),
      };
      provideRandomUUID(crypto);
      let draws = 0;
      if ((seeded || job.votes === 3) && engine === undefined) {
        // If all workers loaded with the same numbers, a generator that the module seeds with them
        // would repeat in each, and donors would agree on that. With their own, they disagree.
        const isShared = seeded || code.includes('allowRandomAtLoad');
        loaded.globalRandom = itemRandom(isShared ? seed : randomSeed(), -1, undefined, 'globals');
        const random = () => {
          draws++;
          return loaded.globalRandom!();
        };
        seedGlobals(
          globalThis,
          random,
          secretSeed ? (key) => itemRandom(secretSeed, key) : undefined,
        );
      }
      const program = await unlessExited(start(engineContext));
      gate.close();
      // Whether a number became a constant or the seed of a generator cannot be observed, so the
      // author has to say.
      if (seeded && draws > 0 && !program.allowRandomAtLoad && !job.runsOnce)
        throw new LoadError(randomAtLoadRefusal);
      const meter = program.meter ?? new Meter({ files: true });
      loaded.task = {
        program,
        args: new JobArgs((program.decode ?? decodeValue)(job.args)),
        files: new SharedFiles(shared, read, meter.files, packed),
        packed,
        job,
        meter,
      };
      post({ t: 'ready' });
      onReady(job);
    } catch (thrown) {
      post({ t: 'failed', error: describe(thrown, 0), ...(hasEngineFailed && { isEngine: true }) });
    } finally {
      if (codeUrl !== url) revokeObjectURL(codeUrl);
    }
  }

  function withPolls(code: string): string {
    const { poll } = loaded;
    const source = poll === undefined ? code : insertPolls(code);
    if (source === code) return code;
    Object.defineProperty(globalThis, pollName, { value: poll });
    hidePollsInFunctions(Function.prototype);
    post({ t: 'pausable' });
    return (polledSource = source);
  }

  function describe(thrown: unknown, index: number): SandboxError {
    const error = describeThrown(thrown, index, codeUrl);
    return polledSource === undefined ? error : hidePollsInError(error, polledSource);
  }

  async function openCodeCache(file: FileLike): Promise<CodeCache | undefined> {
    // The job can do without it.
    const entries = await bytesOf(file).catch(() => undefined);
    const newer = () => pageRequests.newerCode();
    return entries && { entries, newer, append: (entry) => post({ t: 'compiled', entry }) };
  }

  const unlessExited = <T>(work: PromiseLike<T>) =>
    loaded.exitOnUncaught?.unlessExited(work) ?? work;

  const assetsOf = (assets: EngineFiles['assets']) => (name: string) =>
    pauseGate.follow(bytesOf(assets[name]!));

  return { loaded, open, describe, unlessExited };
}
