// The ordered queue of parts (rules 2 to 5, 7, 8). Connects the holder's side, the claimant's side and the appender to messages, and drops
// records once the ledger has decided their items.
import { hexOf } from '../../lib/bytes.ts';
import { isHex64, identityId, storeId, type IdentityId, type JobId, type PeerId, type RecordId, type StoreId } from '../../lib/ids.ts';
import { hasEnded } from '../../lib/job-ends.ts';
import { callTimeoutMs, partsPerSubmitterMax } from '../../limits.ts';
import type { Cancel } from '../../platform.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { isDormant, ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import { membershipContract, type Member } from '../../protocol/contracts/membership.ts';
import { queueContract, type RecordView } from '../../protocol/contracts/queue.ts';
import { hasCheckpoints } from '../../protocol/job-manifest.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { Service, ServiceFactory } from '../../service.ts';
import { Appender, labelsOf } from './appender.ts';
import { RecordBook, type KeptRecord } from './book.ts';
import { Checkpoints } from './checkpoints.ts';
import { Claimant } from './claimant.ts';
import { foreignCheckpoints } from './foreign-checkpoints.ts';
import { Forgeries } from './forgeries.ts';
import { Group } from './group.ts';
import { HintBoard } from './hint-board.ts';
import { Holder } from './holder.ts';

const sweepEveryMs = 5_000;
/** How long to keep records of a job whose manifest nobody has shown: it may still be on its way. */
const strangerJobMs = 60_000;
/** How long to keep records whose holders are lost: by then the stewards have appended their items again. */
const lostKeepMs = 60_000;
const changedDelayMs = 20;
const headStartMs = 1_500;
const pageRecords = 400;
const pullPagesMax = 600;
/** How often to ask another member for missed records, while some unfinished job has nothing queued as far as this tab knows. */
const pullAgainMs = 15_000;
const lookupMax = 10_000;
/** A part may arrive before the append that brings its input. It waits for it this long. */
const appendWaitMs = 1_000;
/**
 * For this long after its start, a tab tells each member it meets of the records that its store brought back: they may know nothing of
 * them.
 */
const offerMs = 60_000;

export const queueService: ServiceFactory<typeof queueContract> = (context): Service<typeof queueContract> => {
  const { clock, random, storage, profileRole } = context.platform;
  const jobs = new Map<JobId, JobSummary>();
  const book = new RecordBook();
  const speaks = profileRole !== 'second';
  const ownStore = speaks ? storage.store : storeId(hexOf(random.bytes(16)));
  const group = new Group(context.self.peer, context.self.identity, ownStore, speaks && storage.durable);
  /**
   * How many more parts the job's submitter may have here. While the job is unknown only the sender is charged; a minute later it is known,
   * or its records are gone.
   */
  const roomOf = (job: JobId): number => {
    const submitter = jobs.get(job)?.manifest.submitter;
    if (submitter === undefined) return partsPerSubmitterMax;
    let kept = 0;
    for (const each of book.jobs()) if (jobs.get(each)?.manifest.submitter === submitter) kept += book.ofJob(each).length;
    return partsPerSubmitterMax - kept;
  };
  const holder = new Holder(context.platform, book, group, (job) => jobs.get(job)?.items, roomOf);
  const hints = new HintBoard(clock, (message) => {
    for (const { peer, status } of group.others()) if (status === 'alive') context.tell(queueContract, 'hints', 'update', message, peer);
  });
  const forget = (ids: readonly RecordId[], ended: boolean) => {
    void holder.forget(ids, ended);
    changed();
  };
  const forgeries = new Forgeries();
  const caught = (what: 'slice' | 'label', identity: IdentityId, store: StoreId | null, record: RecordId) => {
    if (forgeries.note(what, identity, store, record))
      context.platform.report('warning', `A false ${what} of a part came from ${identity.slice(0, 8)}.`, { record, store });
    later('forgeries', changedDelayMs, () => context.publish('forgeries', { forgeries: forgeries.list() }));
  };
  const claimant = new Claimant(context, book, group, hints, {
    lost: (records) => context.publish('lost', { records: [...records] }),
    // If this tab holds the record, it has ended. If not, whoever told of it may have named the wrong holders, and it may be told again.
    vanished: (id) => {
      const entry = book.get(id);
      if (entry !== undefined) forget([id], holder.holds(entry));
    },
    forged: (id, store) => {
      const identity = group.identityOf(store);
      if (identity !== undefined) caught('slice', identity, store, id);
    },
    lied: ({ id, charged }, body) => {
      if (isHex64(charged)) caught('label', identityId(charged), null, id);
      const { v: _version, salt: _salt, ...record } = body;
      void holder.correct(id, record).then(changed);
    },
  });
  const appender = new Appender(context, group, (entries) => {
    for (const entry of entries) if (!book.hasEnded(entry.id)) book.add(entry);
    changed();
  });

  const ownerOf = (entry: KeptRecord) => (holder.holds(entry) ? holder.ownerOf(entry.id) : null) ?? claimant.ownerOf(entry.id);
  const checkpoints = new Checkpoints(context, group, {
    wants: (job) => {
      const known = jobs.get(job);
      return known !== undefined && !hasEnded(known) && hasCheckpoints(known.manifest);
    },
    owns: (peer, job, item) =>
      book.ofJob(job).some((entry) => entry.record.range[0] <= item && item < entry.record.range[1] && ownerOf(entry) === peer),
    roundOf: async (job, item) => {
      const reply = await context.ask(ledgerContract, 'decisions', 'lookup', { job, from: item, end: item + 1, max: 1 });
      if (!reply.ok) return undefined;
      const [open] = reply.value.body.undecided;
      return open !== undefined && open.range[0] <= item && item < open.range[1] ? open.round : null;
    },
  });

  let running = false;
  let ready: Promise<void> = Promise.resolve();
  const cancels: Cancel[] = [];
  const timers = new Map<string, Cancel>();
  const strangerSince = new Map<JobId, number>();
  const lostSince = new Map<RecordId, number>();
  /** Calls that wait until the ledger publishes its jobs again. */
  const grown = new Set<() => void>();
  let lastPullAt = -Infinity;
  let pulled = false;
  let startedAt = Infinity;
  const offeredTo = new Set<PeerId>();
  let toldAt = -Infinity;
  /** Whether the ledger has published its jobs yet. */
  let hasHeard = false;

  function later(name: string, ms: number, run: () => void): void {
    if (!running || timers.has(name)) return;
    timers.set(
      name,
      clock.after(ms, () => {
        timers.delete(name);
        run();
      }),
    );
  }

  /**
   * Changes that come together are published together. Where others may claim too, even the first change waits: holders that are being told
   * of a part at the same moment do not know it yet, and would be asked in vain.
   */
  function changed(): void {
    const waitMs = group.claimants().length > 1 ? changedDelayMs : Math.max(0, toldAt + changedDelayMs - clock.now());
    later('changed', waitMs, () => {
      toldAt = clock.now();
      const open = book.jobs().filter((id) => {
        const known = jobs.get(id);
        return known === undefined || (!hasEnded(known) && known.state !== 'paused');
      });
      const backlog = { waiting: claimant.waiting(open) };
      context.publish('changed', backlog);
      context.tell(groupsContract, 'backlog', 'replace', backlog, context.self.peer);
    });
  }

  /** Only the heir hears at once that the part is free. If it does not claim it, the others do a little later. */
  function giveHeadStart(record: RecordId, heir: PeerId): void {
    hints.withhold(record);
    context.tell(queueContract, 'hints', 'update', { owned: [], released: [record], ended: [] }, heir);
    later(`heir ${record}`, headStartMs, () => claimant.ownerOf(record) === null && hints.released(record));
  }

  /** Ends these records, and this tab's claims on them. */
  function drop(entries: readonly KeptRecord[], atOnce: boolean): void {
    if (entries.length === 0) return;
    forget(
      entries.map(({ id }) => id),
      true,
    );
    for (const { id } of entries) claimant.recordEnded(id, atOnce);
  }

  /** Drops those records of `job` that `among` accepts and that have no undecided item left. */
  async function dropDecided(job: JobId, among: (entry: KeptRecord) => boolean): Promise<void> {
    const entries = book.ofJob(job).filter(among);
    if (entries.length === 0) return;
    const end = entries.reduce((most, { record }) => Math.max(most, record.range[1]), 0);
    let from = entries[0]!.record.range[0];
    const undecided: Range[] = [];
    while (from < end) {
      const reply = await context.ask(ledgerContract, 'decisions', 'lookup', { job, from, end, max: lookupMax });
      if (!reply.ok) return;
      const page = reply.value.body.undecided;
      undecided.push(...page.map(({ range }) => range));
      if (page.length < lookupMax) break;
      from = page.at(-1)!.range[1];
    }
    let at = 0;
    drop(
      entries.filter(({ record: { range } }) => {
        while (at < undecided.length && undecided[at]![1] <= range[0]) at++;
        return at >= undecided.length || undecided[at]![0] >= range[1];
      }),
      false,
    );
  }

  function onDecided({ job, ranges, ended }: { job: JobId; ranges: readonly Range[]; ended: boolean }): void {
    void checkpoints.sweep((one) => one.job === job && (ended || ranges.some(([first, end]) => first <= one.item && one.item < end)));
    if (ended) return drop(book.ofJob(job).slice(), true);
    const covered: KeptRecord[] = [];
    const touched = new Set<RecordId>();
    for (const entry of book.ofJob(job)) {
      const { range } = entry.record;
      if (ranges.some(([first, last]) => first <= range[0] && range[1] <= last)) covered.push(entry);
      else if (ranges.some(([first, last]) => first < range[1] && range[0] < last)) touched.add(entry.id);
    }
    drop(covered, false);
    if (touched.size > 0) void dropDecided(job, ({ id }) => touched.has(id));
  }

  async function sweep(): Promise<void> {
    later('sweep', sweepEveryMs, () => void sweep());
    claimant.sweep();
    await holder.forget([], false);
    const now = clock.now();
    for (const { id, items, manifest } of jobs.values()) if (hasCheckpoints(manifest)) await checkpoints.learn(id, items);
    // Only the root ledger says when items that have left this group no longer need their checkpoints.
    for (const job of jobs.values())
      if (job.partial && isDormant(job) && checkpoints.of(job.id, [0, job.items]).length > 0)
        void context.ask(ledgerContract, 'finds', 'lookup', { job: job.id });
    // Before that a job may be unknown because it is still on its way.
    if (now - startedAt >= strangerJobMs) await checkpoints.sweep();
    for (const job of book.jobs()) {
      const known = jobs.get(job);
      if (known === undefined) {
        // A ledger that is still being read knows no jobs.
        if (!hasHeard) continue;
        const since = strangerSince.get(job) ?? now;
        strangerSince.set(job, since);
        if (now - since >= strangerJobMs) drop(book.ofJob(job).slice(), true);
        continue;
      }
      strangerSince.delete(job);
      if (hasEnded(known) || (known.sharding !== undefined && isDormant(known))) drop(book.ofJob(job).slice(), true);
      else await dropDecided(job, () => true);
      for (const { id, record } of book.ofJob(job).slice()) {
        if (!group.holdersLost(record.holders, now) && !claimant.isLost(id)) {
          lostSince.delete(id);
          continue;
        }
        const since = lostSince.get(id) ?? now;
        lostSince.set(id, since);
        if (now - since >= lostKeepMs) forget([id], true);
      }
    }
    for (const job of strangerSince.keys()) if (book.ofJob(job).length === 0) strangerSince.delete(job);
    for (const id of lostSince.keys()) if (book.get(id) === undefined) lostSince.delete(id);
    for (const id of claimant.owned()) hints.owned(id); // Repeated, because a hint lasts only as long as a lease.
    const idle = [...jobs.values()].some((job) => !hasEnded(job) && !isDormant(job) && book.ofJob(job.id).length === 0);
    if (idle && now - lastPullAt >= pullAgainMs) void pull();
  }

  /**
   * Waits for items of an open job that this tab has not heard of. The ledger may know them before it publishes them, or hear of them in a
   * moment.
   */
  async function awaitInput(job: JobId, end: number): Promise<void> {
    const until = clock.now() + appendWaitMs;
    for (;;) {
      const known = jobs.get(job);
      if (known === undefined || !known.open || end <= known.items) return;
      const reply = await context.ask(ledgerContract, 'batches', 'query', { job, from: end - 1, end });
      if (!reply.ok) return;
      const { items } = reply.value.body;
      if (items > known.items) jobs.set(job, { ...known, items });
      if (end <= items || clock.now() >= until) return;
      await new Promise<void>((resolve) => {
        const cancel = clock.after(until - clock.now(), resolve);
        grown.add(() => {
          cancel();
          resolve();
        });
      });
    }
  }

  /** Asks another member which records of unfinished jobs there are. */
  async function pull(): Promise<void> {
    lastPullAt = clock.now();
    for (let tries = 0; tries < 3 && running; tries++) {
      const others = group.others().filter(({ status }) => status === 'alive');
      const source = others[Math.floor(random.fraction() * others.length)];
      if (source === undefined) return;
      if (await pullFrom(source)) {
        pulled = true;
        return;
      }
    }
  }

  async function pullFrom({ peer, identity }: Member): Promise<boolean> {
    let after: RecordId | null = null;
    for (let page = 0; page < pullPagesMax && running; page++) {
      const reply: Awaited<ReturnType<typeof askPage>> = await askPage(peer, after);
      if (!reply.ok) return false;
      const before: RecordId | null = after;
      for (const labels of reply.value.body.appends) {
        const functions = labels.functions.map((told) => ({ ...told, slice: null }));
        for (const { record } of functions) if (after === null || record > after) after = record;
        const { added } = await holder.insert({ ...labels, functions }, identity, false);
        if (added.length > 0) changed();
      }
      if (after === before) return true;
    }
    return true;
  }
  const askPage = (peer: PeerId, after: RecordId | null) =>
    context.ask(queueContract, 'records', 'lookup', { after, max: pageRecords }, { peer, timeoutMs: callTimeoutMs });

  /**
   * When a whole group comes back, its tabs start in any order. Each tells the others of its records, so that all are known again whoever
   * came first.
   */
  function offerRestored(): void {
    if (clock.now() - startedAt > offerMs) return offeredTo.clear();
    const unmet = group.others().filter(({ peer, status }) => status === 'alive' && !offeredTo.has(peer));
    if (unmet.length === 0) return;
    const restored = holder.restored();
    for (const { peer } of unmet) {
      offeredTo.add(peer);
      if (restored.length > 0) appender.offer(peer, restored);
    }
  }

  function viewOf(entry: KeptRecord, now: number): RecordView {
    const { id, record } = entry;
    const owner = claimant.ownerOf(id) ?? (holder.holds(entry) ? holder.ownerOf(id) : null);
    const lost = () => group.holdersLost(record.holders, now) || claimant.isLost(id);
    const state = owner !== null ? 'claimed' : lost() ? 'lost' : 'waiting';
    return { record: id, range: [...record.range], round: record.round, lineage: record.lineage, holders: record.holders, state, owner };
  }

  return {
    contract: queueContract,
    handlers: {
      records: {
        create: async ({ job, round, ranges }) => {
          await ready;
          return appender.append(job, round, ranges);
        },
        insert: async (labels, call) => {
          await ready;
          await awaitInput(labels.job, Math.max(0, ...labels.functions.map(({ range }) => range[1])));
          const { kept, refused, why, added } = await holder.insert(labels, call.identity, call.local);
          if (added.length > 0) changed();
          return { kept, refused, why };
        },
        query: ({ job }) => {
          const now = clock.now();
          return { records: book.ofJob(job).map((entry) => viewOf(entry, now)) };
        },
        lookup: ({ after, max }) => {
          const page = book.page(after, Math.min(max, pageRecords), (job) => {
            const known = jobs.get(job);
            return known !== undefined && !hasEnded(known);
          });
          return { appends: labelsOf(page.map(({ id, record }) => ({ id, record, slice: null }))) };
        },
        delete: async ({ record, fence }, call) => {
          await ready;
          const entry = book.get(record);
          if (entry !== undefined && holder.mayEnd(record, call.from, fence)) forget([record], true);
          return {};
        },
      },
      locks: {
        create: async ({ record }, call) => {
          await ready;
          const job = book.get(record)?.record.job;
          const summary = job === undefined ? undefined : jobs.get(job);
          const caught = (summary?.caught ?? summary?.audit?.excluded)?.includes(call.identity) === true;
          return caught ? { granted: false, why: 'ended', retryMs: 0, owner: null } : holder.lock(record, call.from);
        },
        update: async ({ locks }, call) => {
          await ready;
          return { renewed: holder.renew(locks, call.from) };
        },
        delete: async ({ locks }, call) => {
          await ready;
          const released = await holder.release(locks, call.from);
          if (released.length > 0) changed();
          return {};
        },
      },
      hints: {
        update: ({ owned, released, ended }, call) => {
          claimant.hear(call.from, owned, released);
          // Hints are only advice: a holder of the record knows better, and where an owner is known, only the owner can say that it has
          // ended.
          const over = ended.filter((id) => {
            const entry = book.get(id);
            const owner = claimant.ownerOf(id);
            return entry !== undefined && !holder.holds(entry) && (owner === null || owner === call.from);
          });
          if (over.length > 0) forget(over, true);
          if (released.length > 0) changed();
          return {};
        },
      },
      checkpoints: {
        create: async (fresh) => ({ kept: await checkpoints.announce(fresh) }),
        insert: async (checkpoint, call) => {
          await ready;
          await checkpoints.take(checkpoint, call);
          return {};
        },
        query: async ({ job, range }) => {
          await ready;
          return { checkpoints: checkpoints.of(job, range) };
        },
        lookup: async ({ job, range }) =>
          checkpoints.ofAll(job, range, jobs.get(job)?.sharding && (await foreignCheckpoints(context, job, range))),
      },
      trails: {
        query: (head) => ({ checkpoints: checkpoints.trail(head) }),
        lookup: async (head) => ({ checkpoints: await checkpoints.trailOfAll(head) }),
      },
      claims: {
        create: async ({ jobs: wanted }) => {
          await ready;
          const open = wanted.filter((job) => {
            const known = jobs.get(job);
            return known === undefined || !hasEnded(known);
          });
          return { ...(await claimant.claim(open)), waiting: claimant.waiting(open) };
        },
        query: () => ({ claims: claimant.list() }),
        delete: ({ record, how, avoidMs, heir }) => {
          claimant.end(record, how, avoidMs ?? 0);
          if (how === 'done') forget([record], true);
          else changed();
          if (how === 'release' && heir !== undefined) giveHeadStart(record, heir);
          return {};
        },
      },
    },
    start: async () => {
      if (running) return;
      running = true;
      startedAt = clock.now();
      ready = holder.load().then(() => checkpoints.load());
      appender.start();
      claimant.start();
      cancels.push(
        context.watch(membershipContract, 'view', (view) => {
          claimant.storesBack(group.see(view));
          void ready.then(offerRestored);
          if (!pulled && group.others().some(({ status }) => status === 'alive') && clock.now() - lastPullAt > 1_000) void ready.then(pull);
          changed();
        }),
        context.watch(ledgerContract, 'jobs', (publication) => {
          hasHeard = true;
          const known = new Set(publication.jobs.map(({ id }) => id));
          for (const id of jobs.keys()) if (!known.has(id)) jobs.delete(id);
          for (const job of publication.jobs) {
            const before = jobs.get(job.id);
            jobs.set(job.id, job);
            if (hasEnded(job) && before !== undefined && !hasEnded(before)) drop(book.ofJob(job.id).slice(), true);
          }
          for (const wake of grown) wake();
          grown.clear();
        }),
        context.watch(ledgerContract, 'decided', onDecided),
      );
      later('sweep', sweepEveryMs, () => void sweep());
      await ready;
      changed();
    },
    stop: () => {
      running = false;
      for (const cancel of cancels.splice(0)) cancel();
      for (const cancel of timers.values()) cancel();
      timers.clear();
      hints.stop();
      claimant.stop();
      appender.stop();
    },
  };
};
