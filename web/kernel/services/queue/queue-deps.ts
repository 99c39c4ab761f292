// The components and helpers that the queue service shares with its handlers and its sweeper.
import type { RecordId } from '../../lib/ids.ts';
import type { queueContract } from '../../protocol/contracts/queue.ts';
import type { ServiceContext } from '../../service.ts';
import type { Appender } from './appender.ts';
import type { RecordBook } from './book.ts';
import type { Checkpoints } from './checkpoints.ts';
import type { Claimant } from './claimant.ts';
import type { Group } from './group.ts';
import type { HintBoard } from './hint-board.ts';
import type { Holder } from './holder.ts';
import type { JobSummaryCache } from './job-cache.ts';

export interface QueueDeps {
  readonly context: ServiceContext<typeof queueContract>;
  readonly records: RecordBook;
  readonly jobs: JobSummaryCache;
  readonly group: Group;
  readonly holder: Holder;
  readonly claimant: Claimant;
  readonly appender: Appender;
  readonly hints: HintBoard;
  readonly checkpoints: Checkpoints;
  /** Resolves once the stored records and checkpoints are loaded. */
  readonly whenLoaded: () => Promise<void>;
  /** Schedules a publication of the backlog. */
  readonly changed: () => void;
  /** Removes records from memory and storage. With `ended`, they are not accepted again. */
  readonly remove: (ids: readonly RecordId[], ended: boolean) => void;
  /** Does nothing if the service is stopped, or a timer of that name is pending. */
  readonly schedule: (name: string, ms: number, run: () => void) => void;
}
