// Implements job.status(): queries every member of this page's group for what it is doing for the
// job.
import type { JobId } from '../../../lib/ids.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { jobItemsMax } from '../../../protocol/limits.ts';
import type { ReplyOf } from '../../../protocol/contract.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import {
  constraintsOf,
  formatConstraints,
  exclusionMessage,
  type ExclusionCode,
} from '../../../protocol/donors/job-exclusions.ts';
import type { ReasonCode } from '../../../protocol/donors/idle-reasons.ts';
import { describeDecision } from '../../../protocol/jobs/scheduling-decisions.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import { valueOf } from '../errors.ts';
import { itemHistoriesOf } from './item-history.ts';
import type {
  ItemHistory,
  JobDecision,
  Metrics,
  MemberStatus,
  JobStatus,
} from '../../api/types.ts';

export type MemberReply = ReplyOf<typeof schedulerContract.collectJobStatus>['members'][number];
const silent: ExclusionCode = 'silent';
const yielding: ReasonCode = 'yielding';
const donorTimeoutMs = 2_000;
const decisionsMax = 100;

export type Renumber = (range: Range) => Range;

/** `renumber`: gives the items of a decision the indices that the user knows. */
export async function queryJobStatus(bus: Bus, job: JobId, renumber: Renumber): Promise<JobStatus> {
  const { members, waiting, claimed, lentItems } = valueOf(
    await bus.ask(schedulerContract.collectJobStatus, { job }),
    'The members could not be queried',
  ).body;
  const histories = await withLiveProgress(
    bus,
    job,
    itemHistoriesOf(await checkpointsOf(bus, job, members)),
    members,
  );
  const constraints = constraintsOf(members.map(exclusionOf));
  const decisions = decisionsOf(members, renumber);
  return {
    members: members.map((member) => toMemberStatus(member, bus.self.peer)),
    constraints,
    message: formatConstraints(constraints),
    waiting,
    claimed,
    leasedItems: lentItems,
    ...(histories.length > 0 && { histories }),
    ...(decisions.length > 0 && { decisions }),
  };
}

/** A donor's, if possible: a peer without a store, as in Node, is not told of new ones. */
async function checkpointsOf(bus: Bus, job: JobId, members: readonly MemberReply[]) {
  const heldBy = async (peer?: MemberReply['peer']) => {
    const options = peer && { peer, timeoutMs: donorTimeoutMs };
    const reply = await bus.ask(
      queueContract.listCheckpoints,
      { job, range: [0, jobItemsMax] },
      options,
    );
    return reply.ok ? reply.value.body.checkpoints : [];
  };
  const donor = members.find(({ standing }) => standing !== null && standing.runs.length > 0);
  const current = donor === undefined ? [] : await heldBy(donor.peer);
  return current.length > 0 ? current : heldBy();
}

function decisionsOf(members: readonly MemberReply[], renumber: Renumber): JobDecision[] {
  const decisions = members.flatMap(({ identity, standing }) =>
    (standing?.decisions ?? []).map(({ reason, donor, agoMs, times, range: own }) => {
      const member = nameOf(identity);
      const items = own && { range: [...renumber(own)] as [number, number] };
      const message = `${member} ${describeDecision({ reason, ...items }, donor && nameOf(donor))}`;
      return { member, agoMs: Math.round(agoMs), times, reason, ...items, message };
    }),
  );
  return decisions.toSorted((a, b) => b.agoMs - a.agoMs).slice(-decisionsMax);
}

/** Adds live progress from the donors that are computing these items. */
async function withLiveProgress(
  bus: Bus,
  job: JobId,
  histories: readonly ItemHistory[],
  members: readonly MemberReply[],
): Promise<ItemHistory[]> {
  const present = new Map<number, ItemHistory['now']>();
  const working =
    histories.length === 0
      ? []
      : members.filter(({ standing }) => standing !== null && standing.runs.length > 0);
  await Promise.all(
    working.map(async ({ peer, identity }) => {
      const reply = await bus.ask(
        schedulerContract.listRunningItems,
        { job },
        { peer, timeoutMs: donorTimeoutMs },
      );
      for (const { item, ...now } of reply.ok ? reply.value.body.items : [])
        present.set(item, { name: nameOf(identity), ...now });
    }),
  );
  return histories.map((history) => {
    const now = present.get(history.item);
    return { ...history, ...(now && { now }) };
  });
}

/** What keeps members from working at all, according to their offers. */
export function groupConstraintsOf(
  members: readonly Member[],
): Pick<Metrics, 'constraints' | 'message'> {
  const constraints = constraintsOf(members.map(codeOf));
  return { constraints, message: formatConstraints(constraints) };
}

function codeOf({ status, offer }: Member): string {
  const starting: ExclusionCode = 'starting';
  if (status !== 'alive') return silent;
  if (offer !== null && offer.sandbox.workersAllowed > 0) return '';
  return offer === null || offer.reason === '' ? starting : offer.reason;
}

/** Why the member computes nothing of the job; '' if it does, or is about to. */
export function exclusionOf({ standing }: MemberReply): string {
  if (standing === null) return silent;
  const phases = new Set(standing.runs.map(({ phase }) => phase));
  return phases.has('throttled') && !phases.has('running') ? yielding : standing.excludedBy;
}

function toMemberStatus(member: MemberReply, self: string): MemberStatus {
  const { peer, identity, standing } = member;
  const reasonCode = exclusionOf(member);
  return {
    peer,
    identity,
    name: nameOf(identity),
    self: peer === self,
    answered: standing !== null,
    allocated: standing?.allocated ?? null,
    claimed: standing?.claimed ?? 0,
    runs:
      standing?.runs
        .filter(({ phase }) => phase === 'running' || phase === 'stopping')
        .map(({ range, items, finished }) => ({ range, items, finished })) ?? [],
    reason: exclusionMessage(reasonCode),
    reasonCode,
  };
}
