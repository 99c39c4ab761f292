// Push-pull anti-entropy for one job between this tab and another group, by vector clocks (rule 9).
import { GroupCaller } from '../../../../platform/requests/group-caller.ts';
import type { EventId, GroupId, JobId, PeerId } from '../../../../lib/ids.ts';
import { IntervalClock } from '../../../../lib/distributed/interval-clock.ts';
import { failure, success, type Outcome } from '../../../../lib/outcome.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import { trackerContract } from '../../../../protocol/contracts/tracker.ts';
import type { Bus } from '../../../../platform/service.ts';
import type { AntiEntropy } from '../sync/anti-entropy.ts';
import type { LedgerStore } from '../storage/ledger-store.ts';
import type { EventChunk } from '../events/event-table.ts';
import { missingChunks } from '../sync/clock-exchange.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { SyncStatuses } from './sync-statuses.ts';

/** Long enough for a dial. */
const timeoutMs = 10_000;

export const jobTrackerKey = (job: JobId): string => `job ${job}`;

export class GroupSync {
  readonly caller: GroupCaller;

  constructor(
    private readonly bus: Bus,
    private readonly store: LedgerStore,
    private readonly relations: SyncStatuses,
    private readonly antiEntropy: Pick<AntiEntropy, 'findForks'>,
    private readonly send: (
      peer: PeerId,
      log: JobLog,
      events: EventChunk,
    ) => Promise<Outcome<void>>,
    private readonly onPulled: (log: JobLog, fresh: readonly EventId[]) => void,
    /** The other group has dropped the job. */
    private readonly onOver: (job: JobId) => void,
  ) {
    this.caller = new GroupCaller(bus);
  }

  /** Syncs with `member`, or else with any member. False if none responded and accepted the job. */
  async sync(log: JobLog, group: GroupId, member?: PeerId): Promise<boolean> {
    const exchange = (peer: PeerId) => this.#exchange(log, group, peer);
    return (await (member === undefined ? this.caller.call(group, exchange) : exchange(member))).ok;
  }

  /** Other groups that have announced `key`. */
  async announcers(key: string): Promise<GroupId[]> {
    const found = await this.bus.ask(trackerContract.findGroups, { key });
    const groups = found.ok ? found.value.body.groups : [];
    for (const { group, contacts } of groups) this.caller.suggest(group, contacts[0]);
    return groups.map(({ group }) => group);
  }

  async #exchange(log: JobLog, group: GroupId, peer: PeerId): Promise<Outcome<void>> {
    // A cached contact may have changed groups.
    const checking = this.bus.ask(ledgerContract.listRepresentedGroups, {}, { peer, timeoutMs });
    const pulled = await this.#pull(log, group, peer);
    if (!pulled.ok) return pulled;
    const aliases = await checking;
    if (aliases.ok && !aliases.value.body.groups.includes(group))
      return failure('conflict', 'The peer has left the group.');
    const theirs = pulled.value;
    if (theirs === undefined) return success(undefined);
    // An empty chunk still introduces the job.
    for (const chunk of log.size === 0 ? [{ events: [] }] : missingChunks(log, theirs)) {
      const sent = await this.send(peer, log, chunk);
      if (!sent.ok)
        return sent.fault.code === 'refused' && theirs.size > 0 ? success(undefined) : sent;
    }
    this.relations.record(group, log, log.clock);
    return success(undefined);
  }

  /** Returns the peer's clock, or undefined if its copy equals this one. */
  async #pull(
    log: JobLog,
    group: GroupId,
    peer: PeerId,
  ): Promise<Outcome<IntervalClock | undefined>> {
    for (;;) {
      const ours = log.exchangeEntry();
      // The empty window keeps other jobs out of the reply.
      const query = {
        jobsKnown: this.store.index.digest,
        window: { after: log.id, until: log.id },
        clocks: [ours],
        over: [],
      };
      const reply = await this.bus.ask(ledgerContract.exchangeClocks, query, {
        peer,
        timeoutMs,
      });
      if (!reply.ok) return reply;
      const { clocks, events, more, over } = reply.value.body;
      if (over.includes(log.id)) this.onOver(log.id);
      const [entry] = clocks;
      const theirs = IntervalClock.from((entry ?? ours).clock);
      this.relations.record(group, log, theirs);
      if (entry === undefined) {
        log.markLoaded();
        return success(undefined);
      }
      const stored = await this.store.events.storeChunk(log, events[0] ?? { events: [] }, peer);
      if (!stored.ok) return stored;
      this.relations.record(group, log, theirs, stored.value.fresh);
      this.onPulled(log, stored.value.freshIds);
      if (more && stored.value.fresh > 0) continue;
      if (entry.digest !== log.digest && log.clock.relation(theirs) === 'equal')
        await this.antiEntropy.findForks(peer, log);
      return success(theirs);
    }
  }
}
