// The components and helpers that the ledger service passes to its request handlers.
import type { JobId, PeerId } from '../../../lib/ids.ts';
import type { Outcome } from '../../../lib/outcome.ts';
import type { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import type { SignedJob } from '../../../protocol/job-manifest.ts';
import type { Call, Handlers, ServiceContext } from '../../../service.ts';
import type { AntiEntropy } from '../anti-entropy.ts';
import type { Book } from '../book.ts';
import type { BundleReader } from '../bundle-reader.ts';
import type { Piece } from '../event-table.ts';
import type { Finder } from '../finder.ts';
import type { GroupSync } from '../group-sync.ts';
import type { HashTree } from '../hash-tree.ts';
import type { JobLog } from '../job-log.ts';
import type { JobRouter } from '../job-router.ts';
import type { LocalShards } from '../local-shards.ts';
import type { Locator } from '../locator.ts';
import type { Members } from '../members.ts';
import type { Publisher } from '../publisher.ts';
import type { Replication } from '../replication.ts';
import type { Roles } from '../roles.ts';
import type { Writer } from '../writer.ts';

type AllHandlers = Handlers<typeof ledgerContract>;
export type LedgerHandlers<Resource extends keyof AllHandlers> = Pick<AllHandlers, Resource>;

export interface LedgerHandlerDeps {
  readonly context: ServiceContext<typeof ledgerContract>;
  readonly store: Book;
  readonly members: Members;
  readonly roles: Roles;
  readonly shards: LocalShards;
  readonly router: JobRouter;
  readonly bundles: BundleReader;
  readonly publisher: Publisher;
  readonly writer: Writer;
  readonly tree: HashTree;
  readonly antiEntropy: AntiEntropy;
  readonly groups: GroupSync;
  readonly locator: Locator;
  readonly finder: Finder;
  readonly replication: Replication;
  /** Waits until the ledger is loaded. If that is slow, other tabs are refused instead, so that they need not wait. @throws FaultError */
  readonly whenLoaded: (call?: Call) => Promise<void> | undefined;
  /** @throws FaultError 'not-found' */
  readonly logOf: (job: JobId, call?: Call) => Promise<JobLog>;
  /** Whether the caller is in another group. New jobs and events from there are forwarded to all members. */
  readonly isOutsider: (call: Call) => boolean;
  /** Republishes and re-announces a job after this group's role for it has changed. */
  readonly roleChanged: (log: JobLog) => void;
  readonly sendJob: (peer: PeerId, signed: SignedJob) => Promise<Outcome<unknown>>;
  /** Sends events to a member, and first the job if the member lacks it. Succeeds only if the member then holds all of them. */
  readonly send: (peer: PeerId, log: JobLog, events: Piece) => Promise<Outcome<void>>;
}
