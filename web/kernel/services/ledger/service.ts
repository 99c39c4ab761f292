// The ledger: the signed events of each job, replicated to every member, and the fold that turns them into the job's state (rules 1, 6, 9,
// 10, 12). This file only connects the pieces: the book keeps events, the writer writes them, anti-entropy fetches what is missing, the
// publisher tells the rest of the tab.
import type { JobId, PeerId } from '../../lib/ids.ts';
import { atMost } from '../../lib/at-most.ts';
import { FaultError, success, unwrap, type Outcome } from '../../lib/outcome.ts';
import { ackWaitMs, storeReadMsMax } from '../../limits.ts';
import type { Cancel } from '../../platform.ts';
import { abuseContract } from '../../protocol/contracts/abuse.ts';
import { blocksContract, objectsDroppedMax } from '../../protocol/contracts/blocks.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import {
  ledgerContract,
  loansMax,
  longItemsPerAnswerMax,
  batchesPerAnswerMax,
  teamGiftsMax,
  type TeamGift,
} from '../../protocol/contracts/ledger.ts';
import { peopleMax } from '../../protocol/votes.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { Denied } from '../../protocol/deny-list.ts';
import type { VectorClock } from '../../protocol/event.ts';
import type { SignedJob } from '../../protocol/job-manifest.ts';
import type { Call, Handlers, ServiceFactory } from '../../service.ts';
import { AntiEntropy } from './anti-entropy.ts';
import { Book } from './book.ts';
import { Bridges } from './bridges.ts';
import { endOf } from './chain.ts';
import { refusalOfJob } from './checks.ts';
import type { Piece } from './event-table.ts';
import { answerClocks, answerForkedActors, answerForks, piecesOf } from './exchange.ts';
import { Finder } from './finder.ts';
import { HashTree } from './hash-tree.ts';
import type { JobLog } from './job-log.ts';
import { Members } from './members.ts';
import { Publisher } from './publisher.ts';
import { reliableIn } from './reliable.ts';
import { Seeker } from './seeker.ts';
import { openJob, signJob } from './signed.ts';
import { Writer } from './writer.ts';

/** How much one answer may hold, by the contract. */
const spansMax = 10_000;
const contributorsMax = 1_000;

export const ledgerService: ServiceFactory<typeof ledgerContract> = (context) => {
  const { platform, self } = context;
  const members = new Members(self, platform.clock);
  const book: Book = new Book(platform, self.network, {
    changed: (log, decided, endedNow) => {
      publisher.changed(log, decided, endedNow);
      bridges.changed(log);
    },
    dropped: (job) => {
      writer.forget(job);
      bridges.dropped(job);
      publisher.dropped(job);
    },
  });
  const publisher = new Publisher(platform, (publication, body) => context.publish(publication, body), book);
  const writer = new Writer(platform, self, book, (log, events) =>
    members.spread(
      (peer) => send(peer, log, events),
      (peer) => context.tell(ledgerContract, 'events', 'insert', { job: log.id, ...events }, peer),
    ),
  );
  const tree = new HashTree(platform.digest, book);
  const antiEntropy = new AntiEntropy(platform, context, book, tree, members, send);
  const bridges = new Bridges(platform, context, book, send, (peer, log) => antiEntropy.findForks(peer, log));
  const finder = new Finder(context, book, bridges);
  const seeker = new Seeker(platform, context, book, members);
  let loading: Promise<void> | undefined;
  let running = false;
  let readsLong = false;
  let unwatch: Cancel[] = [];

  function tellJob(peer: PeerId, signed: SignedJob) {
    return context.ask(ledgerContract, 'jobs', 'insert', signed, { peer, timeoutMs: ackWaitMs });
  }

  /** Sends events to one member, and the job first if the member does not know it. Succeeds only if the member now holds all of them. */
  async function send(peer: PeerId, log: JobLog, events: Piece): Promise<Outcome<void>> {
    const insert = () => context.ask(ledgerContract, 'events', 'insert', { job: log.id, ...events }, { peer, timeoutMs: ackWaitMs });
    let reply = await insert();
    if (!reply.ok && reply.fault.code === 'not-found') {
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
    bridges.start();
    seeker.start();
    unwatch = [
      context.watch(abuseContract, 'denied', (state) => void deny(new Denied(state.entries, state))),
      context.watch(membershipContract, 'view', (view) => {
        for (const member of members.replace(view.members)) antiEntropy.meet(member.peer);
      }),
      context.watch(groupsContract, 'view', (view) => {
        bridges.see(view);
        finder.see(view);
        seeker.see(view);
      }),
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
        const { signed, denial } = await logOf(job, call);
        if (denial !== undefined && !call.local) throw new FaultError('refused', denial);
        return signed;
      },
      create: async ({ manifest }) => {
        await read();
        if (manifest.submitter !== self.identity) throw new FaultError('refused', 'A job is signed by the identity that submits it.');
        const refusal = refusalOfJob(manifest, self.network, platform.clock.wall());
        if (refusal !== undefined) throw new FaultError('refused', refusal);
        const tooMany = book.refusalOfNext(self.identity);
        if (tooMany !== undefined) throw new FaultError('overloaded', tooMany);
        const log = unwrap(await book.keepOpenedJob(unwrap(await signJob(platform, manifest))));
        const acknowledged = await members.spread((peer) => tellJob(peer, log.signed));
        return { job: log.id, acknowledged };
      },
    },
    decisions: {
      query: async ({ job, from, max }) => ({ spans: (await logOf(job)).fold.decidedSpans(from, Math.min(max, spansMax)) }),
      lookup: async ({ job, from, end, max }) => {
        const { fold } = await logOf(job);
        const until = end ?? fold.items;
        return {
          undecided: fold.undecided(from, until, Math.min(max, spansMax)),
          long: fold.longItems(from, until, longItemsPerAnswerMax),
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
        return { people: votes?.people().slice(0, peopleMax) ?? [], findings: votes?.findings() ?? null };
      },
      get: async ({ job, identity }) =>
        (await logOf(job)).fold.votes?.standing(identity) ?? { identity, agreed: 0, known: false, caught: false, again: 0 },
      lookup: async () => {
        await read();
        const own = [...book.logs()].filter(({ manifest }) => manifest.submitter === self.identity);
        return { known: reliableIn(own.flatMap(({ fold }) => fold.votes?.people() ?? [])) };
      },
    },
    votes: {
      get: async ({ job, ...part }) => {
        const { fold } = await logOf(job);
        return { said: fold.votes?.saidOf(part) ?? null, decided: fold.isDecided(...part.range) };
      },
      query: async ({ job }) => {
        const { fold } = await logOf(job);
        return { closing: fold.closingChecks(), comparisons: fold.votes?.comparisonsOf(self.identity) ?? [] };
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
    loans: { query: async ({ job }) => ({ loans: (await logOf(job)).fold.loans(loansMax) }) },
    batches: {
      query: async ({ job, from, end }) => {
        const { batches, items } = (await logOf(job)).fold;
        const touching = batches.filter((batch) => batch.first < end && endOf(batch) > from);
        return { batches: touching.slice(0, batchesPerAnswerMax), items };
      },
      lookup: async ({ job, batches }) => {
        const counting = new Set((await logOf(job)).fold.batches.map(({ batch }) => batch));
        return { counting: batches.filter((batch) => counting.has(batch)) };
      },
    },
    events: {
      query: async ({ job, from }) => (await logOf(job)).parts(from),
      create: async ({ job, body }) => unwrap(await writer.write(await logOf(job), body)),
      insert: async ({ job, ...piece }, call) => {
        const log = await logOf(job, call);
        const { held, fresh, freshIds, refused } = unwrap(await book.keepPiece(log, piece, call.from));
        if (fresh > 0 && isOutsider(call)) {
          bridges.merged(call.from, log, fresh);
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
      lookup: async (request, call) => {
        await read(call);
        return (await finder.job(request, call)).signed;
      },
      query: async (request, call) => {
        await read(call);
        return { jobs: (await finder.jobsOf(request, call)).map(({ signed }) => signed) };
      },
    },
    shares: {
      update: async (request, call) => {
        await read(call);
        return bridges.hear(call.from, request);
      },
    },
    forks: {
      query: async ({ job, actors }, call) => ({ actors: answerForkedActors(await logOf(job, call), actors) }),
      lookup: async (request, call) => ({ events: answerForks(await logOf(request.job, call), request) }),
    },
  };

  return {
    contract: ledgerContract,
    handlers,
    start: () => {
      loading ??= book.load().then((loaded) => {
        // A store that cannot be read does not stop the tab: it asks the others, and does not acknowledge what it cannot write.
        if (!loaded.ok) platform.report('warning', 'The ledger kept here could not be read.', loaded.fault);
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
      bridges.stop();
      seeker.stop();
      publisher.stop();
    },
  };
};
