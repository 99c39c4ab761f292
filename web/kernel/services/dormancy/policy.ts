// Decides whether a tab must stay online, what may wake it, and whom it wakes. Pure.
import type { IdentityId, PeerId } from '../../../lib/ids.ts';
import type { AppView } from '../../../protocol/contracts/apps.ts';
import { peerKey, workKey } from '../../../protocol/contracts/dormancy.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { ResourceState } from '../../../protocol/contracts/resources.ts';
import { isOverridableReason } from '../../../protocol/donors/idle-reasons.ts';
import { undecidedCount } from '../../../protocol/jobs/item-counts.ts';

/** The tracker key of the dormant tabs that have a job or data for the next donor. */
export const donorKey = 'donor';

export interface Facts {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly resources: ResourceState | undefined;
  /** This tab comes first. */
  readonly members: readonly Member[];
  /** Only those for which `hasWork` holds. */
  readonly jobs: readonly JobSummary[];
  /** The apps of which this tab is a keeper. */
  readonly apps: readonly AppView[];
  /** How many services the page has registered. */
  readonly userServices: number;
}

/** An open job may merely wait for input, and a partial copy may never learn of its job's end. */
export const hasWork = (job: JobSummary): boolean =>
  (job.state === 'queued' || job.state === 'running') &&
  (job.partial ? (job.sharding?.here ?? 0) > 0 : !job.open || undecidedCount(job) > 0);

/** A donor that only yields to its user or to other programs may resume at any moment. */
export const mayCompute = ({ resources }: Facts): boolean =>
  resources?.donating === true && resources.reasons.every(({ code }) => isOverridableReason(code));

export const ownJobs = ({ jobs, identity }: Facts): JobSummary[] =>
  jobs.filter(({ manifest }) => manifest.submitter === identity);

/** Paused runs do not count: other donors take their items over. */
export function hasDuty(facts: Facts): boolean {
  const { resources, members, jobs, apps } = facts;
  if (facts.userServices > 0) return true;
  if (apps.length > 0 || ownJobs(facts).length > 0 || claimedBy(members[0]) > 0) return true;
  return mayCompute(facts) && (resources?.limits.keepAwake === 'always' || jobs.length > 0);
}

/**
 * What a dormant tab tells the tracker. With `servesData`, its jobs and objects are announced too.
 * A mere visitor announces nothing, so nobody else can wake it.
 */
export function wakeConditions(facts: Facts, hasSoleCopies: boolean) {
  const isDonor = facts.resources?.donating === true;
  const keys = mayCompute(facts) ? [workKey] : [];
  if (hasSoleCopies || (isDonor && facts.jobs.length > 0)) keys.push(donorKey);
  if (isDonor) keys.push(peerKey(facts.peer));
  return { keys, servesData: isDonor || hasSoleCopies };
}

/** Whether this tab calls for donors. For others' jobs, one member of the group is enough. */
export function wantsDonors(facts: Facts): boolean {
  const { members, jobs, apps } = facts;
  const lacksKeepers = ({ standing, manifest }: AppView) =>
    (standing?.members.length ?? 0) < manifest.replicas;
  if (apps.some(lacksKeepers)) return true;
  const isCaller =
    ownJobs(facts).length > 0 || members.every(({ peer }) => peer >= members[0]!.peer);
  return isCaller && sum(jobs.map(undecidedCount)) > sum(members.map(claimedBy));
}

const claimedBy = (member: Member | undefined) => member?.offer?.sandbox.claimed ?? 0;
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);
