// A group of full kernels on the in-memory network: the starting point of integration tests.
import { readFileSync } from 'node:fs';
import { encodeValue } from '../../lib/encoding/value-codec.ts';
import { decodeResultBlob } from '../../protocol/formats/result-blob-codec.ts';
import type { JobId } from '../../lib/ids.ts';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { unwrap } from '../../lib/outcome.ts';
import { itemMsDefault } from '../../protocol/limits.ts';
import { memoryStorage } from '../../platform/memory-storage.ts';
import type { Digest, OperatorClient, Platform, Storage } from '../../platform/ports.ts';
import type { JobManifest } from '../../protocol/jobs/job-manifest.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { queueContract } from '../../protocol/contracts/queue.ts';
import { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { serviceCatalogue, type ServiceCatalogue } from '../service-catalogue.ts';
import { MemoryDirectory, type MemoryDirectoryOptions } from './memory-directory.ts';
import { MemoryNetwork, type MemoryNetworkOptions } from './memory-transport.ts';
import { scriptedSandbox, type Scripted } from './scripted-sandbox.ts';
import { seededRandom } from './seeded-random.ts';
import { testDigest } from './test-crypto.ts';
import { VirtualClock } from './virtual-clock.ts';
import { manifestOf } from './fake-jobs.ts';
import { configureDonor, World, type OpenTab } from './world.ts';

const bootDocument = readFileSync(new URL('../../../public/boot.xml', import.meta.url), 'utf8');

export interface GroupOptions {
  readonly seed: string;
  readonly network?: MemoryNetworkOptions;
  readonly directory?: MemoryDirectoryOptions;
  /** What each item does. */
  readonly script: (index: number) => Scripted;
}

export interface StartOptions {
  /** 'test' unless given. */
  readonly network?: { readonly network: string; readonly networkKey?: Uint8Array };
  /** The name of the tab whose identity to use. Defaults to its own. */
  readonly identityOf?: string;
  /** Replaces that identity and its test signatures. */
  readonly signer?: Platform['signer'];
  /** For a tab that lies about hashes. */
  readonly digest?: Digest;
  readonly operator?: OperatorClient;
  readonly profileRole?: Platform['profileRole'];
  /** Without it, the roster takes a tab that does not donate for a program. */
  readonly browser?: string;
  readonly cores?: number;
  /** For a tab that freezes. Defaults to the group's. */
  readonly clock?: Platform['clock'];
  readonly scout?: Platform['machine']['scout'];
  readonly mayGoDormant?: boolean;
  /** Replaces the real services, to simulate a buggy or malicious tab. */
  readonly services?: ServiceCatalogue;
  /** Edits the site's boot document. */
  readonly boot?: (document: string) => string;
  /** Services to omit. */
  readonly without?: readonly string[];
  /** Overrides the group's script, to simulate a dishonest donor. */
  readonly script?: GroupOptions['script'];
  /** Whether scripted items can be paused, as Python can. */
  readonly isPausable?: boolean;
  /** Replaces the scripted sandbox. */
  readonly sandbox?: Platform['sandbox'];
  readonly transport?: (plain: Platform['transport']) => Platform['transport'];
  /** Wraps the tab's storage for this run. */
  readonly storage?: (kept: Storage) => Storage;
}

export interface TestPeer extends OpenTab {
  readonly name: string;
  readonly storage: Storage;
  readonly bugs: string[];
}

export class TestGroup extends World {
  readonly clock = new VirtualClock();
  readonly network: MemoryNetwork;
  readonly directory: MemoryDirectory;
  readonly #storages = new Map<string, Storage>();
  #starts = 0;

  constructor(private readonly options: GroupOptions) {
    super();
    this.network = new MemoryNetwork(
      this.clock,
      seededRandom(`${options.seed} network`),
      options.network,
    );
    this.directory = new MemoryDirectory(
      this.clock,
      seededRandom(`${options.seed} directory`),
      options.directory,
    );
  }

  /** Starts a tab. Reusing a name restores that tab's store and identity. */
  async start(name: string, options: StartOptions = {}): Promise<TestPeer> {
    const random = seededRandom(`${this.options.seed} ${name} ${this.#starts++}`);
    const storage = this.#storages.get(name) ?? memoryStorage(random, { durable: true });
    this.#storages.set(name, storage);
    const bugs: string[] = [];
    const catalogue = new Map(
      [...(options.services ?? serviceCatalogue)].filter(
        ([service]) => options.without?.includes(service) !== true,
      ),
    );
    const opening = this.openTab({
      name: `${this.options.seed} ${options.identityOf ?? name}`,
      boot: {
        bootDocument: options.boot?.(bootDocument) ?? bootDocument,
        catalogue,
        network: 'test',
        ...options.network,
      },
      browser: options.browser,
      cores: options.cores ?? 2,
      scout: options.scout,
      clock: options.clock ?? this.clock,
      random,
      digest: options.digest ?? testDigest,
      storage: options.storage?.(storage) ?? storage,
      wrapTransport: options.transport,
      sandbox:
        options.sandbox ??
        scriptedSandbox(
          this.clock,
          options.script ?? this.options.script,
          options.isPausable ? { isPausable: () => true } : {},
        ),
      ...(options.signer !== undefined && { signer: options.signer }),
      ...(options.operator !== undefined && { operator: options.operator }),
      ...(options.profileRole !== undefined && { profileRole: options.profileRole }),
      mayGoDormant: options.mayGoDormant === true,
      report: (level, message, detail) =>
        void (level === 'bug' && bugs.push(`${name}: ${message} ${String(detail)}`)),
    });
    return { ...unwrap(await this.clock.finish(opening)), name, storage, bugs };
  }

  /** Kills a tab without a goodbye: its links go silent. */
  async crash(peer: TestPeer): Promise<void> {
    this.disconnect(peer.kernel);
    // The process is gone; only the store outlives it.
    await this.clock.finish(peer.kernel.stop());
  }

  async donate(peer: TestPeer, cores = 1): Promise<void> {
    const limits = { cores, idleAfterSeconds: 0, whenBusy: 'ignore' } as const;
    unwrap(await this.clock.finish(configureDonor(peer.kernel, limits)));
  }

  /** Waits until all `peers` see each other, and see `donors` of them storing data for others. */
  async joined(peers: readonly TestPeer[], donors: number, withinMs = 20_000): Promise<void> {
    const sees = async (peer: TestPeer) => {
      const { members } = unwrap(await peer.kernel.bus.ask(membershipContract.getView, {})).body;
      return (
        members.length >= peers.length &&
        members.filter((member) => member.offer?.storage.keeps).length >= donors
      );
    };
    await this.clock.until(
      async () => (await Promise.all(peers.map(sees))).every(Boolean),
      withinMs,
      'all members seen',
    );
  }

  /**
   * Submits a job over the range [0, items), in the given `parts` or else as its steward splits it.
   * By default it first waits until another peer stores the code.
   */
  async submit(
    peer: TestPeer,
    items: number,
    parts?: [number, number][],
    keptElsewhere = true,
    changes: Partial<JobManifest> = {},
  ): Promise<JobId> {
    const { bus, self } = peer.kernel;
    const wall = this.clock.wall();
    const work = async () => {
      const code = encodeValue('code');
      const put = unwrap(
        await bus.ask(
          blocksContract.putObject,
          { name: 'code', type: '', expires: wall + 3_600_000, segments: [0] },
          { buffers: [code] },
        ),
      );
      // `lull.submit` waits for this too, before it reports that the tab may be closed.
      while (
        keptElsewhere &&
        unwrap(await bus.ask(blocksContract.getHealth, { id: put.body.id })).body.copies === 0
      )
        await this.clock.sleep(200);
      const created = unwrap(
        await bus.ask(ledgerContract.createJob, {
          manifest: manifestOf(items, {
            network: self.network,
            submitter: self.identity,
            home: self.group(),
            nonce: hexOf(seededRandom(`${this.options.seed} nonce ${items}`).bytes(16)),
            createdAt: wall,
            expires: wall + 3_600_000,
            code: put.body.id,
            codeHash: hexOf(await testDigest.sha256(code)),
            args: encodeValue(undefined),
            itemMs: itemMsDefault,
            ...changes,
          }),
        }),
      );
      const { job } = created.body;
      if (parts !== undefined)
        unwrap(await bus.ask(queueContract.appendParts, { job, round: 0, ranges: parts }));
      else unwrap(await bus.ask(schedulerContract.queueFirstParts, { job }, { timeoutMs: 30_000 }));
      return created.body.job;
    };
    return this.clock.finish(work());
  }

  async summary(peer: TestPeer, job: JobId): Promise<JobSummary | undefined> {
    const { jobs } = unwrap(await peer.kernel.bus.ask(ledgerContract.listJobs, { job })).body;
    return jobs.find((known) => known.id === job);
  }

  /** Waits until `peer` sees the job end. */
  async ended(peer: TestPeer, job: JobId, withinMs: number): Promise<JobSummary> {
    let summary: JobSummary | undefined;
    await this.clock.until(
      async () => {
        summary = await this.summary(peer, job);
        return summary !== undefined && ['done', 'failed', 'cancelled'].includes(summary.state);
      },
      withinMs,
      'the end of the job',
    );
    return summary!;
  }

  /**
   * Each item's result as `peer` reads it, or the message of a failed item.
   * @throws Error if an item has two results
   */
  async results(peer: TestPeer, job: JobId): Promise<(Uint8Array | string)[]> {
    const { bus } = peer.kernel;
    const items: (Uint8Array | string)[] = [];
    const query = bus.ask(
      ledgerContract.listDecided,
      { job, from: 0, max: 10_000 },
      { timeoutMs: 120_000 },
    );
    const { spans } = unwrap(await this.clock.finish(query)).body;
    for (const { range, result, outcome } of spans) {
      const answer = unwrap(
        await this.clock.finish(
          bus.ask(
            blocksContract.readSegment,
            { object: result, segment: 0 },
            { timeoutMs: 30_000 },
          ),
        ),
      );
      const blob = decodeResultBlob(answer.buffers[answer.body.data]!)!;
      for (let index = range[0]; index < range[1]; index++) {
        if (items[index] !== undefined) throw new Error(`item ${index} has two results`);
        const at = index - blob.first;
        const value = blob.values.bytes.subarray(
          at === 0 ? 0 : blob.values.ends[at - 1],
          blob.values.ends[at],
        );
        items[index] =
          outcome === 'ok'
            ? value
            : (blob.errors.find((error) => error.index === index)?.message ?? 'failed');
      }
    }
    return items;
  }
}
