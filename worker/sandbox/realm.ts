// What the parts of the sandbox's Worker share. task-runtime.ts makes it before any code loads.
import type { FileLike } from '../../web/lib/encoding/file-values.ts';
import type {
  SafepointMessage,
  StillMessage,
  WorkerToFrame,
} from '../../web/protocol/sandbox/frame-messages.ts';
import type { CodeCacheEntry } from '../../web/protocol/sandbox/code-cache.ts';
import type { PageRequests, PageRequest } from './page-requests.ts';
import type { TaskLog } from './task-log.ts';
import type { ActivityGate } from './activity-gate.ts';
import { queueTask } from './task-queue.ts';
import type { MemoryMeter } from './memory-meter.ts';
import type { Timers } from './pausable-timers.ts';

export interface Realm {
  readonly post: (
    message:
      | WorkerToFrame
      | StillMessage
      | SafepointMessage
      | PageRequest
      | CodeCacheEntry
      | { readonly t: 'suspended' },
    transfer?: Transferable[],
  ) => void;
  /** Stands still during a pause or a throttle. */
  readonly clockNow: () => number;
  readonly bytesOf: (file: FileLike) => Promise<ArrayBuffer>;
  /** Closed during a pause. It holds the runtime too, which calls built-ins that code can replace. */
  readonly pauseGate: ActivityGate;
  /** Closed during a throttle. It holds the code and the next item, but no finished result. */
  readonly throttleGate: ActivityGate;
  /** Open only while the code loads or an item runs. */
  readonly gate: ActivityGate;
  readonly isThrottled: () => boolean;
  readonly timers: Timers;
  readonly taskLog: TaskLog;
  readonly memory: MemoryMeter;
  readonly pageRequests: PageRequests;
}

/** Yields to the event loop, and goes on once `through` is open. */
export const nextTurn = (through: ActivityGate): Promise<void> =>
  new Promise<void>((resolve) => queueTask(() => through.run(resolve)));
