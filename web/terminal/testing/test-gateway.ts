// The real gateway and SDK, on a network of two full kernels in virtual time: its own and a donor.
// A checked job adds the tabs that it needs: an auditor, or more donors.
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import lockFile from 'pyodide-packages/pyodide-lock.json' with { type: 'json' };
import { noSandbox } from '../../client/embed/stub-ports.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { unwrap } from '../../lib/outcome.ts';
import { semanticsOf } from '../../protocol/sandbox/clock-and-seed-semantics.ts';
import { jobId } from '../../lib/ids.ts';
import { TestGroup, type TestPeer } from '../../kernel/testing/test-group.ts';
import type { NodeNet } from '../../client/node/connect.ts';
import type { ModuleMethods } from '../../client/node/module-types.ts';
import { openPeerChannel } from '../../client/node/peer/peer-channel.ts';
import { reduceRunner } from '../../client/node/reduce.ts';
import { deferred } from '../../client/sdk/lib/deferred.ts';
import { createLull } from '../../client/sdk/lull.ts';
import { createPortConnection } from '../../client/sdk/remote/remote-net.ts';
import { packageName } from '../../client/sdk/runtimes/requirement.ts';
import { SitePackages } from '../../client/sdk/runtimes/site-packages.ts';
import { hostOf } from '../../client/sdk/testing/lull-of.ts';
import type { Inputs, Job, JobSpec } from '../../client/api/types.ts';
import {
  lockFileName,
  metadataSuffix,
  type LockFile,
} from '../../data/values/python/pyodide-lock-file.ts';
import { gatewayServer } from '../gateway/server.ts';
import { DelegatingSandbox, type ItemOutcome, type SpanRequest } from './delegating-sandbox.ts';

/** What a client has asked of a job. */
interface JobLog {
  readonly id: string;
  readonly spec: Pick<JobSpec, 'code'> & Record<string, unknown>;
  /** The number of items in its submission, and in each append. */
  readonly batches: number[];
  endedBy: 'close' | 'cancel' | null;
}

export class TestGateway {
  readonly #group: TestGroup;
  readonly #sandbox: DelegatingSandbox;
  readonly #server = createServer();
  readonly #about = { network: null as string | null, attached: false };
  readonly #jobs: JobLog[] = [];
  readonly #sitePackages: string[] = [];
  readonly #streams = new Set<ServerResponse>();
  #gracePeriod = deferred<void>();
  #lockFile: LockFile = lockFile;
  #peers!: [own: TestPeer, donor: TestPeer, ...checkers: TestPeer[]];
  readonly #checkers = new Set<string>();

  constructor(seed: string) {
    this.#group = new TestGroup({ seed, script: () => 'hang' });
    this.#sandbox = new DelegatingSandbox(this.#group.clock);
  }

  /** Returns its address, with the token. */
  async start(donorCores: number): Promise<string> {
    const group = this.#group;
    const own = await group.start('gateway', { sandbox: noSandbox });
    const donor = await group.start('donor', {
      sandbox: this.#sandbox.of('donor'),
      cores: donorCores,
    });
    this.#peers = [own, donor];
    await group.donate(donor, donorCores);
    await group.joined(this.#peers, 1);
    const net = await group.clock.finish(this.#connect(own));
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    const host = `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    const app = gatewayServer({
      net: async () => net,
      about: this.#about,
      delayExit: () => undefined,
      gracePeriod: () => this.#gracePeriod.promise,
      token: 'secret',
      url: () => `http://${host}`,
    });
    this.#server.on('request', app).on('request', ({ url }, response) => {
      if (url?.includes('/results'))
        this.#streams.add(response.on('close', () => this.#streams.delete(response)));
    });
    return `http://lull:secret@${host}`;
  }

  /** Returns the bugs that its kernels have reported. */
  stop(): string[] {
    this.#server.close().closeAllConnections();
    return this.#peers.flatMap(({ bugs }) => bugs);
  }

  /** Returns the spans that donors have started meanwhile. Each runs until `finish`. */
  async advance(ms: number) {
    await this.#group.clock.advance(ms);
    // Only here, because starting a tab advances the clock too.
    for (const name of [...this.#checkers].slice(this.#peers.length - 2)) {
      const identityOf = name === 'auditor' ? 'gateway' : name;
      const peer = await this.#group.start(name, { identityOf, sandbox: this.#sandbox.of(name) });
      this.#peers.push(peer);
      await this.#group.donate(peer);
    }
    const spans = [];
    for (const [span, request] of this.#sandbox.takeStarted())
      spans.push([span, { ...request, job: await this.#jobOf(request) }]);
    return spans;
  }

  /** A sandbox is not told its job. This is the latest with its seed, and if possible its code. */
  async #jobOf({ semantics: { seed }, code }: SpanRequest): Promise<string> {
    const { jobs } = unwrap(await this.#peers[0].kernel.bus.ask(ledgerContract.listJobs, {})).body;
    const ids: string[] = jobs
      .filter(({ id, manifest }) => semanticsOf(id, manifest).seed === seed)
      .toSorted((a, b) => a.manifest.createdAt - b.manifest.createdAt)
      .map(({ id }) => id);
    return (
      this.#jobs.findLast(({ id, spec }) => ids.includes(id) && spec.code === code)?.id ??
      ids.at(-1) ??
      seed
    );
  }

  finish(span: number, outcomes: readonly ItemOutcome[]): void {
    this.#sandbox.finish(span, outcomes);
  }

  /** As if both machines had slept. */
  skip(ms: number): void {
    this.#group.clock.skip(ms);
  }

  crashDonor(): Promise<void> {
    return this.#group.crash(this.#peers[1]);
  }

  openStreams(): number {
    return this.#streams.size;
  }

  /** Breaks the connections that carry results. */
  async cutStreams(): Promise<void> {
    await Promise.all([...this.#streams].map((stream) => once(stream.destroy(), 'close')));
  }

  /** They never end by themselves, because clients reconnect in real time. */
  endGracePeriods(): void {
    this.#gracePeriod.resolve();
    this.#gracePeriod = deferred();
  }

  jobIds(): string[] {
    return this.#jobs.map(({ id }) => id);
  }

  logged(id: string, field: keyof JobLog): unknown {
    return this.#jobs.find((job) => job.id === id)![field];
  }

  /** What the donor may drop of the job. */
  async release(id: string) {
    return (await this.#group.summary(this.#peers[1], jobId(id)))?.release ?? {};
  }

  /** As the gateway's ledger has them. */
  async withdrawn(id: string) {
    const { bus } = this.#peers[0].kernel;
    return unwrap(await bus.ask(ledgerContract.listWithdrawn, { job: jobId(id) })).body.ranges;
  }

  async computedLocally(id: string): Promise<number> {
    return (await this.#group.summary(this.#peers[0], jobId(id)))?.computedLocally ?? 0;
  }

  async resumption(id: string) {
    const summary = await this.#group.summary(this.#peers[0], jobId(id));
    return [summary?.reused ?? 0, summary?.resumedFrom ?? null];
  }

  setNetwork(digest: string | null): void {
    this.#about.network = digest;
  }

  upgradeSitePackage(name: string): void {
    const { info, packages } = this.#lockFile;
    const upgraded = { ...packages[name]!, file_name: `${name}-99-py3-none-any.whl` };
    this.#lockFile = { info, packages: { ...packages, [name]: upgraded } };
  }

  /** With its dependencies. Their wheels are empty, so the donor must have them already. */
  addSitePackage(name: string): void {
    const { file_name: fileName, depends } = (lockFile as LockFile).packages[packageName(name)]!;
    this.#sitePackages.push(fileName);
    for (const dependency of depends) this.addSitePackage(dependency);
  }

  /** As `connect()` in Node does. */
  async #connect(peer: TestPeer): Promise<NodeNet> {
    const fetch = async (path: string) => this.#siteFile(path.split('/').at(-1)!);
    const kernel = { ...hostOf(this.#group, peer), runsCode: false, fetch };
    const stop = () => peer.kernel.stop();
    const { port } = openPeerChannel({ lull: createLull(kernel), kernel, stop }, '');
    const closed = deferred<void>();
    const { net, up, soleCopies } = createPortConnection(port, 'http://localhost', {
      onEnd: () => closed.resolve(),
      runReduce: reduceRunner(() => peer.kernel.self.identity),
    });
    await up;
    const submit = net.submit.bind(net);
    return Object.assign(net as typeof net & ModuleMethods, {
      embedded: false,
      hasStrangers: false,
      closed: closed.promise,
      close: stop,
      soleCopies: async () => soleCopies.ids,
      pythonVersions: async () => (await SitePackages.open(fetch)).versions(),
      pythonPackages: async () => (await SitePackages.open(fetch)).listing(),
      pythonRequirements: async (name: string) =>
        (await SitePackages.open(fetch)).requirements(name),
      hasPythonPackage: async (name: string) => (await SitePackages.open(fetch)).has(name),
      submit: async (spec: JobSpec) => this.#withLog(await submit(spec), spec),
    });
  }

  #siteFile(name: string): Response {
    if (name === lockFileName) return Response.json(this.#lockFile);
    const wheel = name.replace(metadataSuffix, '');
    return new Response('', { status: this.#sitePackages.includes(wheel) ? 200 : 404 });
  }

  #withLog(job: Job, { name, code, limits, inputs, redundancy }: JobSpec): Job {
    if (redundancy === 'audited') this.#checkers.add('auditor');
    if (typeof redundancy === 'number')
      for (let n = 2; n <= redundancy; n++) this.#checkers.add(`donor ${n}`);
    const batches = [sizeOf(inputs)];
    const log: JobLog = {
      id: job.id,
      spec: { name, code, limits, redundancy },
      batches,
      endedBy: null,
    };
    this.#jobs.push(log);
    const append = job.append.bind(job);
    job.append = async (more) => {
      const first = await append(more);
      batches.push(sizeOf(more));
      return first;
    };
    for (const method of ['close', 'cancel'] as const) {
      const end = job[method].bind(job);
      job[method] = () => {
        log.endedBy = method;
        return end();
      };
    }
    return job;
  }
}

/** Pools send lists. */
const sizeOf = (inputs: Inputs | readonly unknown[]) =>
  'items' in inputs ? inputs.items.length : 0;
