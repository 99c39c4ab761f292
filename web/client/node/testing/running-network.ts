// A network whose virtual clock runs by itself until the test ends, and whose donors run
// JavaScript and WASI programs, with each kind of client.
import { onTestFinished } from 'vitest';
import { EmbedHost } from '../../embed/host.ts';
import { noSandbox } from '../../embed/stub-ports.ts';
import { lazyAnalyzer } from '../../sdk/functions/lazy-analyzer.ts';
import { deferred } from '../../sdk/lib/deferred.ts';
import { createLull } from '../../sdk/lull.ts';
import type { Port } from '../../sdk/remote/port-calls.ts';
import { createPortConnection } from '../../sdk/remote/remote-net.ts';
import type { ProgramRewriter } from '../../sdk/runtimes/make-programs-stoppable.ts';
import { evaluatingSandbox } from '../../sdk/testing/evaluating-sandbox.ts';
import { hostOf } from '../../sdk/testing/lull-of.ts';
import { runClock } from '../../sdk/testing/run-clock.ts';
import { TestNetwork, type Tab } from '../../sdk/testing/test-network.ts';
import type { Lull } from '../../api/types.ts';
import { PortEvents } from '../channel.ts';
import type { NodeNet } from '../connect.ts';
import { handoverOf } from '../handover.ts';
import { messageReader, messageWriter } from '../message-codec.ts';
import { bundleModuleFile } from '../module-files.ts';
import type { ModuleMethods } from '../module-types.ts';
import { openPeerChannel } from '../peer/peer-channel.ts';
import { reduceRunner } from '../reduce.ts';

const rewrite: ProgramRewriter = async (program) => {
  const rewriter = await import('../../../../worker/rewriter/rewrite.ts');
  return { ok: true, program: rewriter.rewrite(program) };
};

export class RunningNetwork {
  /** What `onNotice` has received. */
  readonly notices: string[] = [];
  /** What `onWait` has received. */
  readonly waits: string[] = [];
  #onNotice: ((message: string) => void) | undefined;
  #connections = 0;

  private constructor(
    private readonly net: TestNetwork,
    private readonly submitter: Tab,
    private readonly withClock: ReturnType<typeof runClock>,
  ) {}

  static async open(
    seed: string,
    donors: number,
    sandboxOf = evaluatingSandbox,
  ): Promise<RunningNetwork> {
    const net = await TestNetwork.open(seed, { groups: 0, size: donors + 1 });
    // Clients compute expiry dates from the real time.
    net.clock.skip(Date.now() - net.clock.wall());
    const submitter = await net.join('submitter', false, { sandbox: noSandbox });
    for (let n = 0; n < donors; n++)
      await net.join(`donor ${n}`, true, { sandbox: sandboxOf(net.clock) });
    await net.joined(net.tabs, donors);
    return new RunningNetwork(net, submitter, runClock(net));
  }

  /** The submitter, then the donors. */
  get tabs(): readonly Tab[] {
    return this.net.tabs;
  }

  /** As if every machine were suspended for that long. */
  skip(ms: number): void {
    this.net.clock.skip(ms);
  }

  /** Resolves once this much virtual time has passed. */
  advance(ms: number): Promise<void> {
    return this.net.clock.sleep(ms);
  }

  nextNotice(): Promise<string> {
    return new Promise((resolve) => (this.#onNotice = resolve));
  }

  async addDonor(): Promise<void> {
    const sandbox = evaluatingSandbox(this.net.clock);
    await this.withClock(() => this.net.join(`donor ${this.tabs.length}`, true, { sandbox }));
  }

  /** The `lull` global of the site's own pages. */
  inPage(): Lull {
    return createLull(this.#host(), lazyAnalyzer);
  }

  /** As `connect()` in Node. The tab's kernel outlives the connection. */
  inNode(tab = this.submitter): Promise<NodeNet> {
    const kernel = { ...this.#host(tab), runsCode: false };
    const peer = { lull: createLull(kernel), kernel, stop: async () => undefined };
    const channel = openPeerChannel(peer, '');
    return this.#connect(channel.port, () => channel.close());
  }

  /** Under the limits of an embedding page, and with every message serialised. */
  throughFrame(tab = this.submitter): Promise<NodeNet> {
    const kernel = { ...this.#host(tab), runsCode: false };
    const [port, hostPort] = serialisingPorts();
    const host = new EmbedHost({
      analyze: lazyAnalyzer,
      lull: createLull(kernel),
      port: hostPort,
      kernel,
      exportIdentity: async () => '',
      kept: true,
    });
    return this.#connect(port, async () => host.stop());
  }

  /** Each client has its own name, so that none repeats another's nonces. */
  #host(tab = this.submitter) {
    return { rewrite, ...hostOf(this.net, { ...tab, name: `client ${this.#connections++}` }) };
  }

  async #connect(port: Port, close: () => Promise<void>): Promise<NodeNet> {
    const closed = deferred<void>();
    const connection = createPortConnection(port, 'http://localhost', {
      onEnd: () => closed.resolve(),
      runReduce: reduceRunner((): string => net.self.identity),
      bundler: bundleModuleFile,
      onWait: (reason, { name }) => this.waits.push(`${name}: ${reason}`),
    });
    const { net, up } = connection;
    onTestFinished(close);
    await up;
    const handover = handoverOf(connection, closed.promise.then(close), (message) => {
      this.notices.push(message);
      this.#onNotice?.(message);
    });
    return Object.assign(net as typeof net & ModuleMethods, handover, {
      embedded: false,
      hasStrangers: false,
      closed: closed.promise,
      pythonVersions: async () => [],
      pythonPackages: async () => [],
      pythonRequirements: async () => null,
      hasPythonPackage: async () => false,
    });
  }
}

function serialisingPorts(): [Port, Port] {
  const [a, b] = [new PortEvents(), new PortEvents()];
  const end = (here: PortEvents, there: PortEvents): Port => {
    const receive = messageReader((message) => there.emit('message', message));
    return {
      postMessage: messageWriter(
        async (frame) => receive(frame),
        (error) => {
          throw error;
        },
      ),
      addEventListener: here.addEventListener,
      start: () => undefined,
      close: () => queueMicrotask(() => there.emit('close')),
    };
  };
  return [end(a, b), end(b, a)];
}
