// The ledger: the signed events of each job, replicated to every member, and the fold that turns them into the job's state (rules 1, 6, 9,
// 10, 12). This file only connects the pieces: the book keeps events, the writer writes them, anti-entropy fetches what is missing, the
// publisher tells the rest of the tab.
import type { JobId, PeerId } from '../../lib/ids.ts';
import { atMost } from '../../lib/at-most.ts';
import { FaultError, success, unwrap, type Outcome } from '../../lib/outcome.ts';
import { ackWaitMs, eventBytesMax, storeReadMsMax } from '../../limits.ts';
import type { Cancel } from '../../platform.ts';
import { abuseContract } from '../../protocol/contracts/abuse.ts';
import { blocksContract, objectsDroppedMax } from '../../protocol/contracts/blocks.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import {
  ledgerContract,
  type JobSummary,
  longItemsPerAnswerMax,
  batchesPerAnswerMax,
  teamGiftsMax,
  type TeamGift,
} from '../../protocol/contracts/ledger.ts';
import { checksPerAnswerMax, peopleMax } from '../../protocol/votes.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { Denied } from '../../protocol/deny-list.ts';
import { Restrictions } from '../../protocol/restrictions.ts';
import type { VectorClock } from '../../protocol/event.ts';
import type { SignedJob } from '../../protocol/job-manifest.ts';
import type { Call, Handlers, ServiceFactory } from '../../service.ts';
import { AntiEntropy } from './anti-entropy.ts';
import { Book } from './book.ts';
import { BundleReader } from './bundle-reader.ts';
import { endOf } from './chain.ts';
import { refusalOfJob } from './checks.ts';
import { Election } from './election.ts';
import type { Piece } from './event-table.ts';
import { answerClocks, answerForkedActors, answerForks, piecesOf } from './exchange.ts';
import { Finder } from './finder.ts';
import { GroupSync } from './group-sync.ts';
import { HashTree } from './hash-tree.ts';
import type { JobLog } from './job-log.ts';
import { JobRouter } from './job-router.ts';
import { LocalShards } from './local-shards.ts';
import { Locator } from './locator.ts';
import { Members } from './members.ts';
import { Publisher } from './publisher.ts';
import { Relations } from './relations.ts';
import { reliableIn } from './reliable.ts';
import { Replication } from './replication.ts';
import { Roles } from './roles.ts';
import { shardHandlers } from './shard-handlers.ts';
import { openJob, signJob } from './signed.ts';
import { Writer } from './writer.ts';

/** How much one answer may hold, by the contract. */
const spansMax = 10_000;
const contributorsMax = 1_000;
const pushWaitMs = 2_000;

export const ledgerService: ServiceFactory<typeof ledgerContract> = (context) => {
  const { platform, self } = context;
  const members = new Members(self, platform.clock);
  const roles = new Roles(self, platform.profileRole === 'store');
  const election = new Election(context, members);
  const book: Book = new Book(platform, self.network, {
    changed: (log, decided, endedNow) => {
      if (log.scope !== undefined) {
        const root = book.get(log.scope.job);
        return root && publisher.changed(root, decided, false);
      }
      publisher.changed(log, decided, endedNow);
      replication.changed(log);
      finder.changed(log);
      if (endedNow) shards.sweep();
    },
    dropped: (job) => {
      writer.forget(job);
      publisher.dropped(job);
      shards.sweep();
    },
  });
  const shards: LocalShards = new LocalShards(platform, context, book, roles, (root) => publisher.changed(root, [], false));
  const router = new JobRouter(self.identity, roles, shards);
  const bundles = new BundleReader(platform, context);
  const publisher = new Publisher(platform, context, book, describe);
  const writer = new Writer(platform, self, book, (log, events) =>
    members.spread(
      (peer) => send(peer, log, events),
      (peer) => context.tell(ledgerContract, 'events', 'insert', { job: log.id, ...events }, peer),
    ),
  );
  const tree = new HashTree(platform.digest, book);
  const antiEntropy = new AntiEntropy(platform, context, book, tree, members, send);
  const relations = new Relations(platform.clock);
  const groups = new GroupSync(context, book, relations, antiEntropy, send);
  const locator = new Locator(context, roles, groups, shards);
  const finder = new Finder(context, book, roles, groups, locator);
  const replication = new Replication({ context, roles, groups, writer, members }, book, election, relations);
  let loading: Promise<void> | undefined;
  let running = false;
  let readsLong = false;
  let unwatch: Cancel[] = [];

  function describe(log: JobLog): Partial<JobSummary> {
    const placement = router.describe(log);
    if (log.isExcerpt && roles.isFollowed(log) && !log.ended)
      return { ...placement, reason: "Waiting for a group that has the job's ledger." };
    const noMemory = log.ended ? undefined : book.noRoomFor(self.identity, eventBytesMax);
    if (noMemory !== undefined) return { ...placement, unwritable: true, reason: `${noMemory} The job waits until older jobs expire.` };
    const isOverQuota = placement.sharding === undefined && log.quotaOf({ identity: self.identity, actor: self.peer }) !== undefined;
    return isOverQuota ? { ...placement, unwritable: true } : placement;
  }

  function roleChanged(log: JobLog): void {
    publisher.changed(log, [], false);
    finder.changed(log);
  }

  function tellJob(peer: PeerId, signed: SignedJob) {
    return context.ask(ledgerContract, 'jobs', 'insert', signed, { peer, timeoutMs: ackWaitMs });
  }

  /** Sends events to one member, and the job first if the member does not know it. Succeeds only if the member now holds all of them. */
  async function send(peer: PeerId, log: JobLog, events: Piece): Promise<Outcome<void>> {
    const insert = () => context.ask(ledgerContract, 'events', 'insert', { job: log.id, ...events }, { peer, timeoutMs: ackWaitMs });
    let reply = await insert();
    if (!reply.ok && reply.fault.code === 'not-found' && log.scope === undefined) {
      const told = await tellJob(peer, log.signed);
      if (!told.ok) return told;
      reply = await insert();
    }
    if (!reply.ok) return reply;
    const [refused] = reply.value.body.refused;
    return refused === undefined ? success(undefined) : { ok: false, fault: { code: 'refused', message: refused.why } };
  }

  /** Drops the jobs that the operator has denied, with their code, inputs and results. */
  async function deny(denied: Denied): Promise<void> {
    await read();
    const objects = (await book.deny(denied, self.identity)).flatMap((log) => log.objects());
    for (let at = 0; at < objects.length; at += objectsDroppedMax)
      await context.ask(blocksContract, 'objects', 'drop', { ids: objects.slice(at, at + objectsDroppedMax) });
  }

  /** Whether the caller is in another group. What is new from there is passed on to all members here. */
  const isOutsider = ({ local, from }: Call) => !local && from !== self.peer && !members.has(from);

  /** Waits until the store has been read. If that takes long, other tabs are refused instead, so that they need not wait. */
  const read = (call?: Call): Promise<void> | undefined => {
    if (readsLong && call?.local === false) throw new FaultError('overloaded', 'This tab is still reading its ledger.');
    return loading;
  };

  const logOf = async (job: JobId, call?: Call): Promise<JobLog> => {
    await read(call);
    const log = book.get(job);
    if (log === undefined) throw new FaultError('not-found', 'This job is not known here.');
    return log;
  };

  /** Runs once the store has been read. */
  function begin(): void {
    readsLong = false;
    if (!running || unwatch.length > 0) return;
    publisher.start();
    antiEntropy.start();
    replication.start();
    finder.start();
    unwatch = [
      context.watch(abuseContract, 'denied', (state) => {
        book.restrict(new Restrictions(state));
        void deny(new Denied(state.entries));
      }),
      context.watch(membershipContract, 'view', (view) => {
        for (const member of members.replace(view.members)) antiEntropy.meet(member.peer);
      }),
      context.watch(groupsContract, 'view', (view) => {
        const hasMoved = view.answersFor.join() !== roles.view?.answersFor.join();
        roles.view = view;
        shards.sweep();
        if (hasMoved) for (const log of book.logs()) roleChanged(log);
      }),
      context.watch(blocksContract, 'handover', ({ to }) => replication.handOverTo(to)),
    ];
  }

  const handlers: Handlers<typeof ledgerContract> = {
    jobs: {
      insert: async (signed, call) => {
        await read(call);
        const before = book.size;
        const opened = unwrap(await openJob(platform, signed));
        // The limit is for jobs that come from the submitter. A job that others pass on was accepted somewhere, and then every member
        // should have it.
        const tooMany = call.identity === opened.manifest.submitter && book.get(opened.id) === undefined;
        const why = tooMany ? book.refusalOfNext(call.identity) : undefined;
        if (why !== undefined) throw new FaultError('overloaded', why);
        const { id } = unwrap(await book.keepOpenedJob(opened));
        if (book.size > before && isOutsider(call)) void members.spread((peer) => tellJob(peer, signed));
        return { job: id };
      },
      query: async () => {
        await read();
        return { jobs: publisher.jobs() };
      },
      get: async ({ job }, call) => {
        const log = await logOf(job, call);
        if (log.denial !== undefined && !call.local) throw new FaultError('refused', log.denial);
        if (call.local) await locator.objects(log, log.inputs());
        return log.signed;
      },
      lookup: async ({ submitter }, call) => {
        await read(call);
        return { jobs: finder.knownOf(submitter).map(({ id }) => id) };
      },
      create: async ({ manifest }) => {
        await read();
        if (manifest.submitter !== self.identity) throw new FaultError('refused', 'A job is signed by the identity that submits it.');
        const refusal =
          refusalOfJob(manifest, self.network, platform.clock.wall()) ?? book.restrictions.whyRefused('submit', self.identity, manifest);
        if (refusal !== undefined) throw new FaultError('refused', refusal);
        const tooMany = book.refusalOfNext(self.identity);
        if (tooMany !== undefined) throw new FaultError('overloaded', tooMany);
        const log = unwrap(await book.keepOpenedJob(unwrap(await signJob(platform, manifest))));
        const acknowledged = await members.spread((peer) => tellJob(peer, log.signed));
        return { job: log.id, acknowledged };
      },
    },
    decisions: {
      query: async ({ job, from, end = Infinity, max: wanted, view }) => {
        const root = await logOf(job);
        const max = Math.min(wanted, spansMax);
        if (view === 'local') return { spans: router.decidedHere(root, from, max) };
        const isFlat = view === 'root' || root.fold.leases.version === 0;
        const spans = isFlat ? root.fold.decidedSpans(from, max, end) : await bundles.decidedSpans(root, [from, end], max);
        await locator.results(root, spans, view === 'root');
        return { spans };
      },
      lookup: async ({ job, from, end, max, scope = 'job' }) => {
        const root = await logOf(job);
        const until = end ?? root.fold.items;
        const long = router.logsOf(root).flatMap(({ fold }) => fold.longItems(from, until, longItemsPerAnswerMax));
        return {
          undecided: router.undecided(root, [from, until], Math.min(max, spansMax), scope),
          long: long.toSorted((a, b) => a.item - b.item).slice(0, longItemsPerAnswerMax),
          ...(scope === 'queueable' && { partItemsMin: router.partItemsMin(root) }),
        };
      },
      get: async ({ job }) => {
        const { fold, clock } = await logOf(job);
        return {
          contributors: fold.contributors(contributorsMax),
          surplusItems: fold.surplus,
          clock: clock.toRecord() as VectorClock,
          unloadable: fold.unloadable,
          unloadableWhy: fold.unloadableWhy,
          settingVersion: fold.settings.version,
          round: fold.round,
          items: fold.items,
          open: fold.open,
          tail: fold.tail,
        };
      },
    },
    people: {
      query: async ({ job }) => {
        const { votes } = (await logOf(job)).fold;
        return {
          people: votes?.people().slice(0, peopleMax) ?? [],
          evidence: votes?.evidence() ?? [],
          findings: votes?.findings() ?? null,
        };
      },
      get: async ({ job, identity, at }) => {
        const root = await logOf(job);
        const log = at === undefined ? root : router.logAt(root, at);
        return log?.fold.votes?.standing(identity) ?? { identity, agreed: 0, known: false, caught: false, again: 0 };
      },
      lookup: async () => {
        await read();
        const own = [...book.logs()].filter(({ manifest }) => manifest.submitter === self.identity);
        const caught = new Set(own.flatMap((log) => bundles.caughtIn(log)));
        return { known: reliableIn(own.flatMap(({ fold }) => fold.votes?.people() ?? [])).filter((identity) => !caught.has(identity)) };
      },
    },
    votes: {
      get: async ({ job, ...part }) => {
        const root = await logOf(job);
        const { fold } = router.logAt(root, part) ?? root;
        return { said: fold.votes?.saidOf(part) ?? null, decided: fold.isDecided(...part.range) };
      },
      query: async ({ job }) => {
        const root = await logOf(job);
        const comparisons = router.logsOf(root).flatMap(({ fold }) => fold.votes?.comparisonsOf(self.identity) ?? []);
        const closing = root.fold.closingChecks().filter((check) => router.logAt(root, check) === root);
        const ties = router
          .logsOf(root)
          .flatMap((log) => log.fold.votes?.tiesOf(self.identity).filter((tie) => router.logAt(root, tie) === log) ?? []);
        return { closing, ties: ties.slice(0, checksPerAnswerMax), comparisons: comparisons.slice(0, checksPerAnswerMax) };
      },
    },
    lone: { get: async ({ job, share }) => ({ part: (await logOf(job)).fold.votes?.aloneAt(share, self.identity) ?? null }) },
    teams: {
      query: async () => {
        await read();
        const gifts: TeamGift[] = [];
        for (const { id: job, fold } of book.logs())
          for (const gift of fold.teamGifts()) if (gifts.length < teamGiftsMax) gifts.push({ job, ...gift });
        return { gifts };
      },
    },
    ...shardHandlers(context, { members, election, shards, bundles, logOf }),
    batches: {
      query: async ({ job, from, end }) => {
        const log = await logOf(job);
        const { batches, items } = log.fold;
        const touching = batches.filter((batch) => batch.first < end && endOf(batch) > from);
        await locator.objects(
          log,
          touching.flatMap(({ input }) => (input.kind === 'range' ? [] : [input.object])),
        );
        return { batches: touching.slice(0, batchesPerAnswerMax), items };
      },
      lookup: async ({ job, batches }) => {
        const counting = new Set((await logOf(job)).fold.batches.map(({ batch }) => batch));
        return { counting: batches.filter((batch) => counting.has(batch)) };
      },
    },
    events: {
      query: async ({ job, from, lease }) => {
        const root = await logOf(job);
        const log = lease === undefined ? root : shards.of(root).find(({ shard }) => shard.lease === lease)?.log;
        return log?.parts(from) ?? { parts: [], next: from };
      },
      create: async ({ job, body, acknowledged }) => {
        const log = router.logFor(await logOf(job), body);
        if (log === undefined) throw new FaultError('refused', 'These items are no longer leased to this group.');
        const written = unwrap(await writer.write(log, body, acknowledged));
        if (body.kind === 'setting') await atMost(platform.clock, pushWaitMs, replication.push(log));
        return written;
      },
      insert: async ({ job, ...piece }, call) => {
        const log = await logOf(job, call);
        const { held, fresh, freshIds, refused } = unwrap(await book.keepPiece(log, piece, call.from));
        if (fresh > 0 && (isOutsider(call) || (call.local && roles.isPartial(log)))) {
          for (const taken of piecesOf(log, log.rowsOf(freshIds))) void members.spread((peer) => send(peer, log, taken));
        }
        return { held, refused: refused.map(({ at, why }) => ({ at, why: why.slice(0, 200) })) };
      },
    },
    clocks: {
      query: async (request, call) => {
        await read(call);
        const answer = answerClocks(book, request);
        void book.dropEarly(request.over);
        if (answer.same) antiEntropy.agrees(call.from);
        return answer;
      },
      lookup: async ({ prefix, children }, call) => {
        await read(call);
        return { unlike: await tree.unlike(prefix, children) };
      },
    },
    finds: {
      lookup: async ({ job }, call) => {
        if (isOutsider(call)) return (await logOf(job, call)).signed;
        await read(call);
        const log = await finder.find(job);
        roleChanged(log);
        await locator.objects(log, log.inputs());
        return log.signed;
      },
      query: async ({ submitter }, call) => {
        await read(call);
        if (!isOutsider(call)) await finder.findAll(submitter);
        return { jobs: finder.latestOf(submitter) };
      },
    },
    replicas: {
      update: async ({ job }) => ({ groups: await replication.syncHomes(await logOf(job)) }),
      create: async ({ job, ...store }) => {
        if (!(await groups.syncWith(await logOf(job), store))) throw new FaultError('unreachable', 'That peer did not take the job.');
        return {};
      },
    },
    aliases: { query: () => ({ groups: roles.view?.answersFor ?? [self.group()] }) },
    versions: { get: () => ({ manifest: 4 }) },
    forks: {
      query: async ({ job, actors }, call) => ({ actors: answerForkedActors(await logOf(job, call), actors) }),
      lookup: async (request, call) => ({ events: answerForks(await logOf(request.job, call), request) }),
    },
  };

  return {
    contract: ledgerContract,
    handlers,
    start: () => {
      loading ??= book.load().then(async (loaded) => {
        // A store that cannot be read does not stop the tab: it asks the others, and does not acknowledge what it cannot write.
        if (!loaded.ok) platform.report('warning', 'The ledger kept here could not be read.', loaded.fault);
        await shards.load();
      });
      running = true;
      const begun = loading.then(begin);
      begun.catch((error: unknown) => platform.report('bug', 'The ledger could not be read.', error));
      return atMost(platform.clock, storeReadMsMax, begun, () => (readsLong = true));
    },
    stop: () => {
      running = false;
      for (const cancel of unwatch) cancel();
      unwatch = [];
      antiEntropy.stop();
      replication.stop();
      finder.stop();
      publisher.stop();
    },
  };
};
