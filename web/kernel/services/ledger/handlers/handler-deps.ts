// The components and helpers that the ledger service passes to its request handlers.
import type { EventId, JobId, PeerId } from '../../../../lib/ids.ts';
import type { Outcome } from '../../../../lib/outcome.ts';
import type { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import type { SignedJob } from '../../../../protocol/jobs/job-manifest.ts';
import type { Call, Handlers, ServiceContext } from '../../../../platform/service.ts';
import type { AntiEntropy } from '../sync/anti-entropy.ts';
import type { LedgerStore } from '../storage/ledger-store.ts';
import type { ShardBundleReader } from '../sharding/bundle-reader.ts';
import type { JobFinder } from '../replication/job-finder.ts';
import type { GroupSync } from '../replication/group-sync.ts';
import type { LedgerMerkleTree } from '../sync/merkle-tree.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { JobRouter } from '../sharding/job-router.ts';
import type { LocalShards } from '../sharding/local-shards.ts';
import type { ObjectLocator } from '../replication/object-locator.ts';
import type { LedgerMembers } from '../sync/member-broadcaster.ts';
import type { JobPublisher } from '../job-publisher.ts';
import type { ReplicationManager } from '../replication/replication-manager.ts';
import type { JobRoles } from '../job-roles.ts';
import type { EventWriter } from '../storage/event-writer.ts';
import type { DonorWorkCounter } from '../donor-work.ts';
import type { SyncStatuses } from '../replication/sync-statuses.ts';
import type { JobHistory } from '../job-history.ts';
import type { RetentionFollower } from '../retention-follower.ts';

type AllHandlers = Handlers<typeof ledgerContract>;
export type LedgerHandlers<Name extends keyof AllHandlers> = Pick<AllHandlers, Name>;

export interface LedgerHandlerDeps {
  readonly context: ServiceContext<typeof ledgerContract>;
  readonly store: LedgerStore;
  readonly members: LedgerMembers;
  readonly roles: JobRoles;
  readonly shards: LocalShards;
  readonly router: JobRouter;
  readonly bundles: ShardBundleReader;
  readonly publisher: JobPublisher;
  readonly writer: EventWriter;
  readonly tree: LedgerMerkleTree;
  readonly antiEntropy: AntiEntropy;
  readonly groups: GroupSync;
  readonly locator: ObjectLocator;
  readonly finder: JobFinder;
  readonly relations: SyncStatuses;
  readonly donorWork: DonorWorkCounter;
  readonly history: JobHistory;
  readonly releases: RetentionFollower;
  readonly replication: ReplicationManager;
  /**
   * Waits until the ledger is loaded. If that is slow, other tabs are refused instead, so that they
   * need not wait.
   * @throws FaultError
   */
  readonly whenLoaded: (call?: Call) => Promise<void> | undefined;
  /** @throws FaultError 'not-found' */
  readonly logOf: (job: JobId, call?: Call) => Promise<JobLog>;
  /**
   * Whether the caller is in another group. New jobs and events from there are forwarded to all
   * members.
   */
  readonly isOutsider: (call: Call) => boolean;
  /** Republishes and re-announces a job after this group's role for it has changed. */
  readonly roleChanged: (log: JobLog) => void;
  readonly sendJob: (peer: PeerId, signed: SignedJob) => Promise<Outcome<unknown>>;
  /** Sends events that came from another group to all members. */
  readonly passOn: (log: JobLog, ids: readonly EventId[]) => void;
}
