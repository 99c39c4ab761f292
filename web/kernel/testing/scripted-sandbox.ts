// A fake sandbox on a virtual clock: a script gives each item's duration and outcome.
import { success, failure } from '../../lib/outcome.ts';
import { encodeValue } from '../../lib/encoding/value-codec.ts';
import { decodeValue } from '../../data/values/decode-value.ts';
import type { Clock, Sandbox, SandboxHost, SandboxInstance } from '../../platform/ports.ts';
import { flushEveryMs } from '../../protocol/sandbox/frame-messages.ts';
import type { MemoryUse } from '../../protocol/sandbox/memory-use.ts';
import { isStoppableWith } from '../../protocol/jobs/job-manifest.ts';
import type {
  SandboxError,
  SandboxEvent,
  SandboxJob,
  SandboxSpan,
  SavedStateChunk,
  SaveOptions,
} from '../../protocol/sandbox/sandbox-types.ts';
import { pauseDelayMs, ScriptedThread } from './scripted-thread.ts';

export type Scripted =
  | { readonly ms: number; readonly value: unknown }
  | { readonly ms: number; readonly error: string; readonly name?: string }
  /** Returns these bytes in place of an encoded value. */
  | { readonly ms: number; readonly raw: Uint8Array }
  /**
   * A chain of dependent steps. It saves its state after each step, or on request if the job is
   * stoppable. Its value is `chainResultOf`.
   */
  | Chain
  /** Computes for `ms`, asks for memory, and goes on once that is granted. */
  | { readonly ms: number; readonly grows: MemoryUse; readonly next: Scripted }
  /** Never ends, so the sandbox is killed at the time limit. */
  | 'hang'
  | 'flood'
  /** Reads a shared file that no peer has. */
  | 'no-data'
  /** Crashes the process, and with it every other sandbox of the tab. */
  | 'die';

export interface Chain {
  readonly steps: number;
  readonly stepMs: number;
  readonly seed: number;
  /** Called for each step that is computed. */
  readonly onStep?: () => void;
  /** Whether this machine flips a bit in that step. */
  readonly flips?: (step: number) => boolean;
}
/** How many steps, and the value after them. */
type ChainState = [done: number, value: number];
/** Padded to the size of about ten increments, so that every few of them are merged. */
const encodeFull = ([done, value]: ChainState) => encodeValue([done, value, ' '.repeat(80)]);
/** An increment restores the state only together with all earlier ones, in order. */
const incrementOf = ([done, value]: ChainState, now: ChainState): ChainState => [
  now[0] - done,
  now[1] - 2 * value,
];
const restoreChain = ([whole, ...changes]: readonly Uint8Array[], seed: number): ChainState =>
  changes.reduce<ChainState>(
    ([done, value], chunk) => {
      const [by, change] = decodeValue(chunk) as ChainState;
      return [done + by, change + 2 * value];
    },
    whole === undefined ? [0, seed] : (decodeValue(whole) as ChainState),
  );
function mergeChunks(chunks: readonly Uint8Array[], from: number): Uint8Array {
  const [base, end] = [restoreChain(chunks.slice(0, from), 0), restoreChain(chunks, 0)];
  const increment = incrementOf(base, end);
  // Each step touches more memory.
  return from === 0 ? encodeFull(end) : encodeValue([...increment, ' '.repeat(increment[0] / 5)]);
}
const nextValue = (value: number) => (value * 1_103_515_245 + 12_345) % 2_147_483_648;

/** The result of a chain, however often it was interrupted. */
export function chainResultOf({ steps, seed }: Pick<Chain, 'steps' | 'seed'>): number {
  let value = seed;
  for (let i = 0; i < steps; i++) value = nextValue(value);
  return value;
}

const loadTimeout = { index: 0, name: 'LoadError', message: 'It took too long.', stack: '' };

export interface ScriptedOptions {
  readonly loadMs?: number;
  /** The size of its memory, which a sandbox asks for before its first item. */
  readonly heapBytes?: (job: SandboxJob) => number;
  /** Whether the code can be paused. Default: Python, and JavaScript with polls. A stoppable
   * program always can. */
  readonly isPausable?: (job: SandboxJob) => boolean;
  /** The outcome of loading. Default 'ready'. */
  readonly load?: (job: SandboxJob) => 'ready' | 'die' | 'time-out' | SandboxError;
  /** Whether a rewind succeeds after this job. Default: always. */
  readonly isClean?: (job: SandboxJob) => boolean;
  readonly openFault?: string;
  /** The site has no engine for the code. */
  readonly noEngine?: boolean;
}

export interface ScriptedSandbox extends Sandbox {
  readonly opened: SandboxJob[];
  readonly spans: SandboxSpan[];
  /** The jobs that were loaded after a rewind. They are not in `opened`. */
  readonly reloaded: SandboxJob[];
  /** Sandboxes that are alive now. */
  alive(): number;
  /** Those that use a core now, and for how long each has been open. */
  busy(): { readonly ageMs: number }[];
  /** The most memory that live sandboxes have been granted together. */
  peakBytes(): number;
  isWarm(): boolean;
  hasGrace(): boolean;
}

const unresponsiveAfterMs = 3_000;
export const rewindMs = 5;

export function scriptedSandbox(
  clock: Clock,
  script: (index: number, span: SandboxSpan) => Scripted,
  options: ScriptedOptions = {},
): ScriptedSandbox {
  const opened: SandboxJob[] = [];
  const spans: SandboxSpan[] = [];
  const alive = new Map<(event: SandboxEvent) => void, ScriptedThread>();
  const reloaded: SandboxJob[] = [];
  let warm = false;
  let hasGrace = false;
  const sizes = new WeakMap<object, number>();
  let peakBytes = 0;
  const processDies = () => {
    for (const die of [...alive.keys()])
      die({
        type: 'dead',
        cause: 'unresponsive',
        index: null,
        message: 'The sandbox stopped answering.',
      });
  };
  return {
    opened,
    spans,
    alive: () => alive.size,
    busy: () => [...alive.values()].filter((thread) => thread.isBusy),
    peakBytes: () => peakBytes,
    isWarm: () => warm,
    warm: (on) => void (warm = on),
    hasGrace: () => hasGrace,
    allowGrace: (on) => void (hasGrace = on),
    mergeChunks: async (chunks, from) => mergeChunks(chunks, from),
    reloaded,
    open(firstJob, firstHost) {
      let [job, host] = [firstJob, firstHost];
      const isPausable =
        isStoppableWith(job.shared) ||
        (options.isPausable?.(job) ?? (job.runtime === 'python' || job.withPolls === true));
      const thread = new ScriptedThread(clock, isPausable);
      const onEvent: SandboxHost['event'] = (event) => {
        if (event.type === 'ready' || event.type === 'finished') thread.hasWork = false;
        host.event(event);
      };
      if (options.noEngine === true)
        return Promise.resolve(failure('not-found', 'Reload the page.'));
      if (options.openFault !== undefined)
        return Promise.resolve(failure('overloaded', options.openFault));
      opened.push(job);
      const die = (event: SandboxEvent) => {
        if (alive.delete(die)) onEvent(event);
      };
      alive.set(die, thread);
      const live = (run: () => void) => () => {
        if (alive.has(die)) run();
      };
      const heapBytes = options.heapBytes?.(job);
      const grow: InstanceHooks['grow'] = (use, granted) => {
        const grant = live(() => {
          sizes.set(die, use.bytes);
          peakBytes = Math.max(
            peakBytes,
            [...alive.keys()].reduce((sum, one) => sum + (sizes.get(one) ?? 0), 0),
          );
          granted();
        });
        if (host.grow === undefined) grant();
        else host.grow(use, () => void clock.after(0, grant));
      };
      const hooks: InstanceHooks = {
        heapBytes,
        grow,
        live,
        onEvent,
        die,
        processDies,
        save: undefined,
      };
      const instance: SandboxInstance = {
        run: (span) => {
          spans.push(span);
          thread.hasWork = true;
          const run = () => runSpan(span, job, thread, script, hooks);
          if (heapBytes === undefined || sizes.has(die)) run();
          else grow({ bytes: heapBytes, bytesMax: heapBytes, hasTemporaries: false }, run);
        },
        throttle: (onSuspended) => thread.throttle(onSuspended && live(onSuspended)),
        setLayers: () => undefined,
        pause: async () => {
          if (!isPausable) {
            alive.delete(die);
            return false;
          }
          await new Promise<void>((resolve) => clock.after(pauseDelayMs, resolve));
          thread.setPaused(true);
          return alive.has(die);
        },
        resume: () => thread.setPaused(false),
        save: (...how) => Promise.resolve(alive.has(die) ? hooks.save?.(...how) : undefined),
        rewind: async () => {
          await new Promise<void>((resolve) => clock.after(rewindMs, resolve));
          if (options.isClean?.(job) === false) alive.delete(die);
          if (!alive.has(die)) return undefined;
          return (...next) => {
            [job, host] = next;
            reloaded.push(job);
            thread.hasWork = true;
            load();
          };
        },
        kill: () => void alive.delete(die),
      };
      const load = () =>
        void thread.clock.after(
          options.loadMs ?? 20,
          live(() => {
            const end = options.load?.(job) ?? 'ready';
            if (end === 'ready') return onEvent({ type: 'ready' });
            if (end === 'die') return void clock.after(unresponsiveAfterMs, live(processDies));
            if (end === 'time-out')
              return die({ type: 'failed', error: loadTimeout, timedOut: true });
            return die({ type: 'failed', error: end });
          }),
        );
      load();
      return Promise.resolve(success(instance));
    },
  };
}

interface InstanceHooks {
  readonly heapBytes: number | undefined;
  live(run: () => void): () => void;
  onEvent(event: SandboxEvent): void;
  die(event: SandboxEvent): void;
  processDies(): void;
  grow(use: MemoryUse, granted: () => void): void;
  /** Saves the state of the running item, if it is stoppable. */
  save: ((stay: boolean, options?: SaveOptions) => SavedStateChunk | undefined) | undefined;
}

function runSpan(
  span: SandboxSpan,
  job: SandboxJob,
  thread: ScriptedThread,
  script: (index: number, span: SandboxSpan) => Scripted,
  hooks: InstanceHooks,
): void {
  const { clock } = thread;
  let first = span.first;
  let values: Uint8Array[] = [];
  let took: number[] = [];
  let errors: SandboxError[] = [];
  let flushedAt = clock.now();
  const flush = () => {
    if (values.length === 0) return;
    const ends = new Uint32Array(values.length);
    let at = 0;
    values.forEach((value, i) => (ends[i] = at += value.length));
    const bytes = new Uint8Array(at);
    values.forEach((value, i) => bytes.set(value, ends[i]! - value.length));
    const results = {
      first,
      bytes,
      ends,
      tookMs: Float32Array.from(took),
      errors,
      ...(hooks.heapBytes && {
        metered: { used: { memoryPeakBytes: hooks.heapBytes }, files: [] },
      }),
    };
    first += values.length;
    values = [];
    took = [];
    errors = [];
    flushedAt = clock.now();
    hooks.onEvent({ type: 'results', results });
  };
  const item = (index: number, rest?: Scripted): void => {
    if (index === span.end) {
      flush();
      hooks.onEvent({ type: 'finished' });
      return;
    }
    if (thread.suspendIfThrottled())
      return void clock.after(
        0,
        hooks.live(() => item(index)),
      );
    const end = rest ?? script(index, span);
    if (end === 'die') return void clock.after(unresponsiveAfterMs, hooks.live(hooks.processDies));
    if (end === 'no-data')
      return hooks.die({ type: 'dead', cause: end, index: null, message: 'No peer has the file.' });
    if (end === 'flood')
      return hooks.die({
        type: 'dead',
        cause: 'flood',
        index: first,
        message: 'The code sent more messages than it may.',
      });
    if (end === 'hang') {
      clock.after(
        job.itemMs,
        hooks.live(() =>
          hooks.die({
            type: 'dead',
            cause: 'item-time',
            index: first,
            message: 'It took too long.',
          }),
        ),
      );
      return;
    }
    if ('grows' in end)
      return void clock.after(
        end.ms,
        hooks.live(() => hooks.grow(end.grows, () => item(index, end.next))),
      );
    const ended = (
      ms: number,
      outcome:
        | { readonly value: unknown }
        | { readonly raw: Uint8Array }
        | { readonly error: string; readonly name?: string },
    ) => {
      took.push(ms);
      if ('error' in outcome) {
        values.push(new Uint8Array(0));
        errors.push({ index, name: outcome.name ?? 'Error', message: outcome.error, stack: '' });
      } else values.push('raw' in outcome ? outcome.raw : encodeValue(outcome.value));
      if (span.careful || clock.now() - flushedAt >= flushEveryMs) flush();
      // A flush may have stopped this sandbox.
      hooks.live(() => item(index + 1))();
    };
    const beganAt = clock.now();
    if ('steps' in end)
      return chain(index, end, (value) => ended(clock.now() - beganAt, { value }));
    clock.after(
      end.ms,
      hooks.live(() => ended(end.ms, end)),
    );
  };
  const chain = (
    index: number,
    { steps, stepMs, seed, onStep, flips }: Chain,
    end: (value: number | boolean) => void,
  ) => {
    const stoppable = isStoppableWith(job.shared);
    const restored = [...((index === span.first && span.restored) || [])];
    const goal =
      span.check?.kind === 'interval'
        ? restoreChain(restored.splice(span.check.to), seed)
        : undefined;
    let [done, value] = stoppable
      ? restoreChain(restored, seed)
      : restored.length > 0
        ? (decodeValue(restored.at(-1)!) as ChainState)
        : [0, seed];
    let still = false;
    let [chunks, savedAt]: [number, ChainState] = [restored.length, [done, value]];
    const save = (
      stay: boolean,
      { standalone, incrementBytesMax = Infinity }: SaveOptions = {},
    ): SavedStateChunk => {
      still ||= stay;
      if (standalone) return { index, state: encodeFull([done, value]), follows: false };
      const increment = encodeValue(incrementOf(savedAt, [done, value]));
      const follows = chunks++ > 0 && increment.length <= incrementBytesMax;
      const state = follows ? increment : encodeFull([done, value]);
      savedAt = [done, value];
      return { index, state, follows };
    };
    if (stoppable && goal === undefined) hooks.save = save;
    const step = () => {
      if (still) return undefined;
      if (goal !== undefined && done >= goal[0]) return end(done === goal[0] && value === goal[1]);
      if (done === steps) {
        hooks.save = undefined;
        return end(value);
      }
      clock.after(
        stepMs,
        hooks.live(() => {
          if (still) return;
          done++;
          value = nextValue(value);
          if (flips?.(done)) value ^= 1 << 20;
          onStep?.();
          if (job.checkpoints === true && !stoppable)
            hooks.onEvent({
              type: 'checkpoint',
              index,
              state: encodeValue([done, value]),
              follows: false,
            });
          hooks.live(step)();
        }),
      );
      return undefined;
    };
    step();
  };
  item(span.first);
}
