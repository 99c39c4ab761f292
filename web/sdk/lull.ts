// globalThis.lull: the public API. Its kernel may be restarted underneath, when a second tab of the profile takes over.
import { hexOf } from '../kernel/lib/bytes.ts';
import { isHex64, jobId, type JobId } from '../kernel/lib/ids.ts';
import { hasEnded } from '../kernel/lib/job-ends.ts';
import { nameOf } from '../kernel/lib/names.ts';
import { encodeWithFiles } from '../kernel/lib/value-codec.ts';
import { jobsPublishEveryMs } from '../kernel/limits.ts';
import { executorContract, type Running } from '../kernel/protocol/contracts/executor.ts';
import { groupsContract, type GroupsView } from '../kernel/protocol/contracts/groups.ts';
import { ledgerContract, type JobSummary } from '../kernel/protocol/contracts/ledger.ts';
import { membershipContract, type GroupView } from '../kernel/protocol/contracts/membership.ts';
import { resourcesContract, type ResourceState } from '../kernel/protocol/contracts/resources.ts';
import { schedulerContract } from '../kernel/protocol/contracts/scheduler.ts';
import type { JobManifest } from '../kernel/protocol/job-manifest.ts';
import { makeUri } from '../kernel/protocol/uri.ts';
import type { Cancel, Clock, Random, Signer } from '../kernel/platform.ts';
import type { Bus } from '../kernel/service.ts';
import { copyObjectToStores } from '../kernel/store-copies.ts';
import { findStoreNodes } from '../kernel/store-nodes.ts';
import { createApps } from './apps.ts';
import { badInput, LullError, throwIfAborted, valueOf } from './errors.ts';
import { findJob } from './find-job.ts';
import { givenFiles, type GivenFile } from './given-files.ts';
import { groupInfos } from './groups.ts';
import { uploadInputs, type InputCodec } from './inputs.ts';
import { JobHandle } from './job-handle.ts';
import { jobStarters, submitSpec } from './map-spec.ts';
import { bytesOfObject, getObject, idIn, manifestOf, putObject, type StoredObject } from './objects.ts';
import { OutdatedDonors } from './outdated-donors.ts';
import { PendingCopies } from './pending-copies.ts';
import { withResolvedLayers, type ResolvedSpec } from './layers.ts';
import { preparationOf } from './preparation.ts';
import { copyToAnyOf, storingNeighbours } from './remote-copies.ts';
import { needsStandby } from './replication.ts';
import { RoomForJobs } from './room-for-jobs.ts';
import { checkedExpiry } from './argument-checks.ts';
import { checkSpec } from './spec-checks.ts';
import { toManifest } from './to-manifest.ts';
import { StallMonitor } from './stall-monitor.ts';
import { heldBack } from './standing.ts';
import type { Inputs, Job, JobSpec, Lull, Metrics, ObjectRef } from './types.ts';
import { storedFiles } from './shared-files.ts';
import type { Rewrite } from './stoppable-programs.ts';
import { Turns } from './turns.ts';
import { wrap } from './wrap.ts';
import { catchUpAll } from './catch-up-all.ts';
import type { Rates } from '../kernel/protocol/rates.ts';
import { checkingFields } from './checking.ts';

/** The kernel of the page, which may be another one later. */
export interface KernelHost {
  readonly started: Promise<void>;
  bus(): Bus;
  /** Calls the listener at once, and again after each restart. */
  onKernel(listener: (bus: Bus) => void): Cancel;
  readonly clock: Clock;
  readonly random: Random;
  readonly codec: InputCodec;
  /** False if no code can be tried here, as in an embedded page. */
  readonly runsCode?: boolean;
  readonly rewrite?: Rewrite;
  /** Requests a path of the site. Default: the page's `fetch`. */
  readonly fetch?: (path: string) => Promise<Response>;
  /** The key pair of a secret of 32 bytes, for the credentials of apps. */
  readonly signerOf?: (seed: Uint8Array<ArrayBuffer>) => Promise<Signer>;
  /** The site's, known once the kernel has started. */
  readonly rates?: Rates | null;
}

const appendTimeoutMs = 30_000;
/** A setting is written to disk before the reply, which takes a while on a busy machine. */
const settingOptions = { timeoutMs: 60_000 };
const closableMsMax = 15_000;
const ledgerReadMsMax = 300_000;
/** How often to check while somebody is waiting. Others are only asked once this tab thinks that they have the data. */
const closableLookMs = 100;
/** How long a call waits to meet the members of a group that this tab has just joined. */
const heardMsMax = 4_000;
/** For how long after loading a page expects to meet members that may know a job. */
const meetMsMax = 6_000;
const meetEveryMs = 200;
const codeBytesMax = 4 * 1024 * 1024;
const argsBytesMax = 64 * 1024;
/** How many calls of each kind run at the same time. The rest waits, because all together would be more than the services accept. */
const handedOverAtOnce = 16;
const objectsAtOnce = 16;

export function createLull(host: KernelHost): Lull {
  const handles = new Map<JobId, JobHandle>();
  /**
   * Handles of jobs that are being submitted, by the nonce of their manifest, because the ledger may publish a job before this page knows
   * its id.
   */
  const underWay = new Map<string, JobHandle>();
  const waiting = new Set<() => void>();
  let summaries = new Map<JobId, JobSummary>();
  let view: GroupView | undefined;
  let around: GroupsView | undefined;
  let presentBefore = '';
  let resources: ResourceState | undefined;
  let running: readonly Running[] = [];
  let lastHandOver: Metrics['handOver'];
  let given: Metrics['given'] = { parts: 0, items: 0, cpuMs: 0, itemsPerSecond: 0 };
  const madeAt = host.clock.now();
  const handingOver = new Turns(handedOverAtOnce);
  const puts = new Turns(objectsAtOnce);
  const gets = new Turns(objectsAtOnce);
  const finds = new Turns(32);
  const ownJobs = () => [...summaries.values()].filter(({ manifest }) => manifest.submitter === bus().self.identity);
  const room = new RoomForJobs(() => ownJobs().map(({ state }) => state));
  let published = false;
  const bus = () => host.bus();
  const updateHandles = () => {
    for (const summary of summaries.values()) handles.get(summary.id)?.update(explain(summary));
  };
  const outdated = new OutdatedDonors(bus, updateHandles);
  const stalls = new StallMonitor(bus, updateHandles);
  const pendingCopies = new PendingCopies(bus, host.clock);
  const explain = (summary: JobSummary) => stalls.explain(outdated.explain(summary));
  const jobHost = {
    bus,
    now: () => host.clock.now(),
    runsCode: host.runsCode !== false,
    nextChange: (ms: number, sooner?: Promise<void>) =>
      new Promise<void>((resolve) => {
        const wake = () => {
          cancel();
          waiting.delete(wake);
          resolve();
        };
        const cancel = host.clock.after(ms, wake);
        waiting.add(wake);
        void sooner?.then(wake);
      }),
    upload: (inputs: Inputs, expires: number) =>
      wholly(() => uploadInputs({ bus: bus(), codec: host.codec, expires, signal: undefined }, inputs)),
    identityOf: (peer: string) => view?.members.find((member) => member.peer === peer)?.identity ?? ('' as const),
  };

  const handleOf = (summary: JobSummary): JobHandle => {
    const { submitter, nonce, name, createdAt } = summary.manifest;
    const known = handles.get(summary.id) ?? (submitter === bus().self.identity ? underWay.get(nonce) : undefined);
    if (known !== undefined) return known;
    const handle = new JobHandle(jobHost, summary.id, name, createdAt);
    handles.set(summary.id, handle);
    handle.update(explain(summary));
    // It is in this tab's ledger, so it has been handed over before, here or elsewhere.
    handle.handedOver();
    return handle;
  };

  /** Counts the kernels that there have been. */
  let kernels = 0;
  /**
   * Runs work that takes several calls. If the kernel is replaced in between, the new one knows only the later calls, so the work starts
   * again.
   */
  const wholly = async <T>(work: () => Promise<T>): Promise<T> => {
    for (;;) {
      const before = kernels;
      try {
        return await work();
      } catch (error) {
        if (kernels === before || (error instanceof LullError && error.code === 'aborted')) throw error;
      }
    }
  };

  host.onKernel((current) => {
    kernels++;
    current.watch(ledgerContract, 'jobs', ({ jobs }) => {
      published = true;
      summaries = new Map(jobs.map((summary) => [summary.id, summary]));
      updateHandles();
      for (const wake of waiting) wake();
    });
    current.watch(ledgerContract, 'decided', ({ job, ranges }) => handles.get(job)?.decided(ranges));
    current.watch(membershipContract, 'view', (next) => {
      view = next;
      const present = next.members.map(({ peer, status, store }) => `${peer} ${status} ${store}`).join();
      if (present === presentBefore) return;
      presentBefore = present;
      for (const handle of handles.values()) handle.membersChanged();
    });
    current.watch(groupsContract, 'view', (next) => (around = next));
    current.watch(resourcesContract, 'state', (next) => (resources = next));
    current.watch(executorContract, 'running', (next) => (running = next.running));
    current.watch(schedulerContract, 'given', (next) => (given = next));
    current.watch(schedulerContract, 'handOver', (next) => (lastHandOver = next));
  });
  const refresh = () => {
    for (const handle of handles.values()) {
      void handle.refreshClaimed();
      void handle.checkClosable();
      void handle.confirmUnloadable();
    }
    const watched = [...handles.keys()].flatMap((id) => summaries.get(id) ?? []);
    // After a move to another group, or a restart of the kernel, a job that somebody holds must be followed anew.
    for (const { id, partial } of watched) if (partial) void bus().ask(ledgerContract, 'finds', 'lookup', { job: id });
    void outdated.refresh(watched, view?.members ?? []);
    void stalls.refresh(watched, host.clock.now());
    host.clock.after(500, refresh);
  };
  refresh();

  const begin = (spec: JobSpec): JobHandle => {
    const handle = new JobHandle(jobHost, '', spec.name, host.clock.wall());
    void handOver(handle, spec).then(
      () => handle.handedOver(),
      (error: unknown) => handle.refused(error),
    );
    return handle;
  };

  const handOver = async (handle: JobHandle, spec: JobSpec): Promise<void> => {
    await host.started;
    const isKept = await room.take(() => handingOver.run(() => announce(handle, spec)));
    if (isKept) handle.setClosable(true);
    else await untilClosable(handle);
    if (spec.signal?.aborted === true) await callOff(handle.id as JobId);
    throwIfAborted(spec.signal);
    if (!handle.closable && !hasEnded(handle)) void pendingCopies.addJob(summaries.get(handle.id as JobId));
    spec.signal?.addEventListener('abort', () => void handle.cancel().catch(() => undefined), { once: true });
  };

  /** Signs, announces and queues the job. Returns whether others are known to keep it already. */
  const announce = async (handle: JobHandle, spec: JobSpec): Promise<boolean> => {
    throwIfAborted(spec.signal);
    checkSpec(spec);
    const resolved = await wholly(() => withResolvedLayers(bus(), spec));
    const files = await programsFor(resolved, (sentence) => handle.say(sentence));
    const { manifest, acknowledgedCopies, notes } = await wholly(() => manifestFor(resolved, files));
    handle.addNotes(notes);
    throwIfAborted(spec.signal);
    underWay.set(manifest.nonce, handle);
    try {
      const created = valueOf(
        await bus().ask(ledgerContract, 'jobs', 'create', { manifest }, { timeoutMs: appendTimeoutMs }),
        'The job could not be announced',
      );
      const { job, acknowledged } = created.body;
      handles.set(job, handle);
      handle.named(job);
      const queued = await bus().ask(schedulerContract, 'jobs', 'submit', { job }, { timeoutMs: appendTimeoutMs });
      if (!queued.ok) {
        // It was announced already. If the caller is told that it failed, it must not run all the same.
        await callOff(job);
        valueOf(queued, 'The job could not be queued');
      }
      // The ledger publishes it within a moment, and whoever awaits `ready` reads its state right after that.
      for (let tries = 0; tries < 3 && !summaries.has(job); tries++) await jobHost.nextChange(2 * jobsPublishEveryMs);
      const summary = summaries.get(job);
      if (summary !== undefined) handle.update(explain(summary));
      return acknowledged > 0 && acknowledgedCopies > 0 && !(await needsStandby(bus(), manifest)) && !(await hasStoreNode());
    } finally {
      underWay.delete(manifest.nonce);
    }
  };

  const hasStoreNode = async () => (await findStoreNodes(bus())).length > 0;

  const callOff = (job: JobId) =>
    bus().ask(ledgerContract, 'events', 'create', { job, body: { kind: 'setting', version: 1, cancelled: true } });

  /**
   * Copies are on their way to members that keep data, so this waits for them, but only for a limited time. If nobody keeps data, there is
   * nothing to wait for. A member that has not yet said whether it does may do so.
   */
  const untilClosable = async (handle: JobHandle): Promise<void> => {
    const until = host.clock.now() + closableMsMax;
    const isOver = () => hasEnded(summaries.get(handle.id as JobId) ?? handle);
    const mayKeep = ({ peer, store, offer }: GroupView['members'][number]) =>
      peer !== bus().self.peer && store !== null && (offer === null || offer.storage.keeps);
    const mayBeKept = async () =>
      view === undefined || view.members.some(mayKeep) || (await storingNeighbours(bus())).length > 0 || hasStoreNode();
    while (!handle.closable && !isOver() && host.clock.now() < until && (await mayBeKept())) {
      await handle.checkClosable(true);
      if (!handle.closable) await jobHost.nextChange(closableLookMs);
    }
  };

  const readStored = (ref: ObjectRef) => wholly(() => bytesOfObject(bus(), idIn(ref)));

  /** Takes minutes for a large program, so it is not begun again with another kernel. */
  const programsFor = async (spec: JobSpec, say: (sentence: string) => void): Promise<readonly GivenFile[] | undefined> => {
    const { rewrite } = host;
    return preparationOf(spec).files?.(spec, { rewrite, read: readStored, say, signal: spec.signal ?? new AbortController().signal });
  };

  const manifestFor = async (
    given: ResolvedSpec,
    programs: readonly GivenFile[] | undefined,
  ): Promise<{ manifest: JobManifest; acknowledgedCopies: number; notes: readonly string[] }> => {
    const spec = ((await preparationOf(given).complete?.(given, { request: host.fetch, read: readStored })) ?? given) as ResolvedSpec;
    const now = host.clock.wall();
    const expires = checkedExpiry(spec, now);
    const name = spec.name.trim();
    const open = spec.open === true;
    const suitsOlderTabs = (around?.neighbours.length ?? 0) === 0 && outdated.anyAmong(view?.members ?? []);
    // All are stored at the same time. If one fails, the others are stopped.
    const storing = new AbortController();
    const signal = spec.signal === undefined ? storing.signal : AbortSignal.any([spec.signal, storing.signal]);
    const expiresAt = new Date(expires);
    const [code, reduce, { input, copies, columns, notes = [] }, shared] = await Promise.all([
      storedCode(spec.code, `${name}.mjs`, expires, signal),
      spec.reduce === undefined || spec.reduce.trim() === '' ? null : storedCode(spec.reduce, `${name}.reduce.mjs`, expires, signal),
      uploadInputs({ bus: bus(), codec: host.codec, expires, signal, mayBeEmpty: open }, spec.inputs),
      storedFiles(bus(), host.clock, programs ?? givenFiles(spec), expiresAt, signal),
    ]).catch((error: unknown) => {
      storing.abort();
      throw error;
    });
    const { segments } = await manifestOf(bus(), code.object);
    const manifest = toManifest(spec, {
      network: bus().self.network,
      submitter: bus().self.identity,
      home: bus().self.group(),
      nonce: hexOf(host.random.bytes(16)),
      createdAt: now,
      expires,
      code: code.object,
      codeHash: segments[0]!.hash,
      reduce: reduce?.object ?? null,
      args: await encodedArgs(spec.args),
      input,
      files: shared.files,
      columns,
      checking: await checkingFields(bus(), spec),
      suitsOlderTabs: await suitsOlderTabs,
    });
    const known = [code.copies, reduce?.copies, copies, shared.copies].filter((count) => typeof count === 'number');
    return { manifest, acknowledgedCopies: Math.min(...known), notes };
  };

  const storedCode = async (code: string | ObjectRef, name: string, expires: number, signal: AbortSignal): Promise<StoredObject> => {
    // Those who held it when it was stored may have left since. This is checked again before the job counts as kept elsewhere.
    if (typeof code !== 'string') return { ...code, object: idIn(code), copies: 0 };
    if (code.trim() === '') throw badInput('There is no code: an ES module with a default export is what runs.');
    const bytes = new TextEncoder().encode(code);
    if (bytes.length > codeBytesMax) throw new LullError('too-large', `Code may have at most ${codeBytesMax / 2 ** 20} MiB.`);
    return putObject(bus(), bytes, host.clock.wall(), {
      name,
      type: 'text/javascript',
      expiresAt: new Date(expires),
      signal,
    });
  };

  /** Members that this tab has not met yet may know what is asked for, so it waits for them. */
  const heard = async (): Promise<void> => {
    await host.started;
    await bus().ask(membershipContract, 'members', 'lookup', {}, { timeoutMs: heardMsMax });
  };
  const ready = heard();
  // Nobody has to handle this rejection.
  ready.catch(() => undefined);

  const find = async (id: string): Promise<Job> => {
    await heard();
    if (!isHex64(id)) throw badInput('A job id has 64 hex digits.');
    // It may be in the store, which takes a while to read if it has very many jobs.
    while (!published && host.clock.now() - madeAt < ledgerReadMsMax) await jobHost.nextChange(meetEveryMs);
    const isNew = () => host.clock.now() - madeAt <= meetMsMax;
    const others = () =>
      (view?.members ?? []).flatMap(({ peer, status }) => (peer !== bus().self.peer && status === 'alive' ? [peer] : []));
    const summary = await findJob({ bus, clock: host.clock, others, isNew }, jobId(id));
    // The ledger publishes it only a moment later.
    summaries.set(summary.id, summary);
    updateHandles();
    return handleOf(summary);
  };

  const lull: Lull = {
    ...createApps(host),
    ready,
    get self() {
      const { peer, identity } = bus().self;
      return { peer, identity, name: nameOf(identity), group: bus().self.group(), uri: makeUri(bus().self.group(), peer, 'kernel') };
    },
    async donate(on, limits, options) {
      await host.started;
      if (limits !== undefined)
        valueOf(await bus().ask(resourcesContract, 'limits', 'update', limits, settingOptions), 'The limits were not taken');
      valueOf(
        await bus().ask(
          resourcesContract,
          'consent',
          'replace',
          { donating: on, ...(options?.finish === true && { finish: true }) },
          settingOptions,
        ),
        on ? 'Donating could not start' : 'Donating could not stop',
      );
    },
    ...jobStarters(begin),
    wrap: ((fn, options) => wrap(lull.map, () => host.clock.wall(), fn as () => unknown, options)) as Lull['wrap'],
    async submit(given) {
      const spec = submitSpec(given);
      checkSpec(spec);
      const handle = begin(spec);
      await handle.ready;
      return handle;
    },
    jobs: () => ownJobs().map(handleOf),
    async findJobs() {
      await heard();
      const request = { submitter: bus().self.identity };
      await Promise.all([catchUpAll(bus()), bus().ask(ledgerContract, 'finds', 'query', request, { timeoutMs: appendTimeoutMs })]);
      // The ledger publishes them only a moment later.
      const { jobs } = valueOf(await bus().ask(ledgerContract, 'jobs', 'query', {}), 'The jobs could not be listed').body;
      summaries = new Map(jobs.map((summary) => [summary.id, summary]));
      updateHandles();
      return lull.jobs();
    },
    job: (id) => {
      if (!isHex64(id)) return undefined;
      // A job that has just been handed over may not be published by the ledger yet.
      const summary = summaries.get(jobId(id));
      return summary === undefined || summary.partial ? handles.get(jobId(id)) : handleOf(summary);
    },
    find: (id) => finds.run(() => find(id)),
    async put(data, options) {
      await host.started;
      return puts.run(async () => {
        const stored = await wholly(() => putObject(bus(), data, host.clock.wall(), options));
        const isInStore = (await copyObjectToStores(bus(), host.clock, stored.object, stored.size)) === 'copied';
        const isCopied = stored.copies === 0 && (isInStore || (await copyToAnyOf(bus(), await storingNeighbours(bus()), [stored.object])));
        if (stored.copies === 0 && !isCopied) pendingCopies.add(idIn(stored));
        return isCopied ? { ...stored, copies: 1 } : stored;
      });
    },
    async get(ref, options) {
      await heard();
      return gets.run(() => wholly(() => getObject(bus(), ref, options)));
    },
    async usage(options = {}) {
      const isNew = host.clock.now() - madeAt <= meetMsMax;
      await heard();
      if (isNew) await catchUpAll(bus());
      return (await import('./usage.ts')).usageOf(bus(), host.rates ?? null, options);
    },
    peers: () =>
      (view?.members ?? []).map((member) => ({ ...member, name: nameOf(member.identity), self: member.peer === bus().self.peer })),
    groups: () => (view === undefined ? [] : groupInfos(view, around)),
    metrics: () => {
      if (resources === undefined) throw new LullError('overloaded', 'The kernel is still starting: await lull.ready first.');
      return { resources, running, given, ...(lastHandOver && { handOver: lastHandOver }), ...heldBack(view?.members ?? []) };
    },
  };
  return lull;
}

async function encodedArgs(args: unknown): Promise<Uint8Array> {
  let bytes: Uint8Array;
  try {
    bytes = await encodeWithFiles(args, argsBytesMax);
  } catch (error) {
    throw badInput(`The arguments cannot be sent: ${error instanceof Error ? error.message : String(error)}.`);
  }
  if (bytes.length > argsBytesMax) throw new LullError('too-large', 'Arguments may have at most 64 KiB: put what is larger as an object.');
  return bytes;
}

export type { Job };
