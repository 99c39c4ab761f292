// The components and helpers that the queue service shares with its handlers and its sweeper.
import type { RecordId } from '../../../lib/ids.ts';
import type { queueContract } from '../../../protocol/contracts/queue.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import type { RecordAppender } from './records/appender.ts';
import type { RecordIndex } from './records/record-index.ts';
import type { CheckpointStore } from './checkpoints/checkpoint-store.ts';
import type { Claimant } from './claims/claimant.ts';
import type { RunAnnouncer } from './claims/run-announcer.ts';
import type { RunTable } from './claims/run-table.ts';
import type { QueueMembers } from './queue-members.ts';
import type { HintBatcher } from './claims/hint-batcher.ts';
import type { RecordHolder } from './claims/holder.ts';
import type { JobSummaryCache } from './job-cache.ts';

export interface QueueDeps {
  readonly context: ServiceContext<typeof queueContract>;
  readonly records: RecordIndex;
  readonly jobs: JobSummaryCache;
  readonly group: QueueMembers;
  readonly holder: RecordHolder;
  readonly claimant: Claimant;
  readonly runs: RunTable;
  readonly announcer: RunAnnouncer;
  readonly appender: RecordAppender;
  readonly hints: HintBatcher;
  readonly checkpoints: CheckpointStore;
  /** Resolves once the stored records and checkpoints are loaded. */
  readonly whenLoaded: () => Promise<void>;
  /** Schedules a publication of the backlog. */
  readonly changed: () => void;
  /** Like `changed`, but as soon as the new records can be claimed. */
  readonly appended: () => void;
  /** Removes records from memory and storage. With `ended`, they are not accepted again. */
  readonly remove: (ids: readonly RecordId[], ended: boolean) => void;
}
