// The second argument of an item's function, which the manual calls the task.
import { checkpointBytesMaxOf } from '../../web/protocol/sandbox/frame-messages.ts';
import { encodeResult } from '../item/item-value-codec.ts';
import { itemRandom, type ItemRandom } from '../item/random.ts';
import {
  decodeItemCheckpoint,
  checkpointOverheadBytes,
  encodeItemCheckpoint,
} from './checkpoint-codec.ts';
import type { ItemTimeout } from './item-timeout.ts';
import type { Realm } from './realm.ts';
import type { Loaded } from './job-loader.ts';

const nothingToWaitFor = Promise.resolve();
/** An item that reads `task.now()` this often is probably trying to measure time. */
const pollingReadings = 100;

export interface Item {
  readonly index: number;
  /** What the code sees as the index, which differs in a rerun. */
  readonly taskIndex: number;
  readonly timeout: ItemTimeout;
  /** The `task.checkpoint` state from which the item resumes. */
  readonly checkpoint: Uint8Array | undefined;
}

/** Catches a parameter that got the task by mistake, if the submitter could not read its function. */
const taskPrototype = {
  [Symbol.toPrimitive]() {
    throw new TypeError(
      'The task was used as a number or a text. The parameter after the item gets the task: wrap the function, as in (x) => f(x), or use task.index.',
    );
  },
};

/**
 * Builds the code's second argument. Its members are closures, so that `({ random }) => ...` works.
 */
export function itemContext(
  { post, taskLog, pageRequests }: Realm,
  loaded: Loaded,
  { index, taskIndex, timeout, checkpoint: saved }: Item,
): object {
  const { job } = loaded.task!;
  const before = saved === undefined ? undefined : decodeItemCheckpoint(saved);
  let random: ItemRandom | undefined;
  let ticks = before?.ticks ?? 0;
  const generator = () => (random ??= itemRandom(job.seed, taskIndex, before?.chance));
  loaded.globalRandom &&= itemRandom(job.seed, taskIndex, before?.globals, 'globals');
  return loaded.task!.args.addTo({
    __proto__: taskPrototype,
    index: taskIndex,
    get signal() {
      return timeout.signal;
    },
    progress: (fraction: number) => {
      if (taskLog.mayReport())
        post({ t: 'progress', index, fraction: Math.min(1, Math.max(0, Number(fraction) || 0)) });
    },
    log: (...parts: unknown[]) => taskLog.line(parts),
    read: async (path: unknown, from?: number, end?: number) =>
      loaded.task!.files.read(path, from, end),
    text: async (path: unknown) => loaded.task!.files.text(path),
    now: () => {
      if (ticks === pollingReadings && loaded.task!.program.clockReadsNow !== true)
        taskLog.notice(
          'Lull: task.now() advances 1 ms per reading. Use performance.now() to measure time.',
        );
      return job.epochMs + ticks++;
    },
    random: () => generator()(),
    restored: before?.state,
    checkpoint: (value: unknown) => {
      const state = encodeResult(
        value,
        checkpointBytesMaxOf(job) - checkpointOverheadBytes,
        'state',
        loaded.encodeOutput,
      );
      return job.checkpoints === true
        ? pageRequests.storeCheckpoint(
            index,
            encodeItemCheckpoint({
              ticks,
              chance: generator().state(),
              globals: loaded.globalRandom?.state(),
              state,
            }),
          )
        : nothingToWaitFor;
    },
  });
}
