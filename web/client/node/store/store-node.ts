// A store node: a peer with an on-disk database and its own identity. Importing this module fails
// if a native binary does not load.
import { randomBytes } from 'node:crypto';
import { webDigest } from '../../../adapters/profile/web-crypto.ts';
import { bytesOfHex } from '../../../lib/bytes/bytes.ts';
import { publicNetwork } from '../../../lib/identity/network-key-derivation.ts';
import { networkNameOf } from '../../../lib/identity/rotatable-key.ts';
import type { OutdatedCause } from '../../../protocol/jobs/activity.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { manifestsMax } from '../../../protocol/limits.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { namesContract } from '../../../protocol/contracts/names.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { Scope } from '../../../platform/runtime/scope.ts';
import { badInput } from '../../sdk/errors.ts';
import type { OpenedSite } from '../open-site.ts';
import { startPeer, type Peer } from '../peer/peer.ts';
import type { SiteAddress } from '../site.ts';
import { watchDueRenewals } from './due-renewals.ts';
import { isCorruption } from './lmdb-database.ts';
import { openLmdbStorage, type LmdbStorage } from './lmdb-storage.ts';
import { watchAlerts } from './store-alerts.ts';
import type { ServeTask, StoreEvent } from './store-messages.ts';
import { diskFull, StoreError, warningThreshold, type StoreStatus } from './store-status.ts';

const identityEntry = 'store node/identity';
const networkEntry = 'store node/network';
const fullAfterRefusalMs = 60_000;
const warnAgainMs = 600_000;
/** Other programs can fill the disk without the store noticing. */
const statusEveryMs = 2_000;

type Settings = Pick<ServeTask, 'quotaMiB' | 'alertsFor'>;

export class StoreNode {
  readonly #warnedAt = new Map<string, number>();
  readonly #storage: LmdbStorage;
  #peer: Peer | undefined;
  #scope: Scope | undefined;
  #statusTimer: NodeJS.Timeout | undefined;
  /** When the latest refusals began. */
  #refusedAt: number | undefined;
  #isRefusing = false;
  #isNearlyFull = false;
  #wasFull = false;
  #reportedJumpFrom: number | undefined;

  /** @throws StoreError, or LullError 'bad-input' if the folder cannot be used */
  constructor(
    folder: string,
    private readonly emit: (event: StoreEvent) => void,
  ) {
    try {
      this.#storage = openLmdbStorage(folder, (message) => this.#warnThrottled(message));
    } catch (error) {
      if (error instanceof StoreError) throw error;
      if (/no space|ENOSPC/i.test(String(error))) throw new StoreError('full', diskFull.reason);
      if (isCorruption(error)) throw new StoreError('damaged', (error as Error).message);
      throw badInput(`Cannot open a store in ${folder}: ${(error as Error).message}.`);
    }
  }

  /** Resolves with the peer's name and identity once it has joined. @throws StoreError, LullError */
  async join(opened: OpenedSite, settings: Settings): Promise<Peer['lull']['self']> {
    const self = await this.#startPeer(opened, settings).catch((error: unknown) => {
      const status = this.#storage.status();
      throw 'reason' in status ? new StoreError(status.state, status.reason) : error;
    });
    this.#statusTimer = setInterval(() => void this.#report(), statusEveryMs);
    await this.#report();
    return self;
  }

  async #report(): Promise<void> {
    const status = this.#status();
    // The kernel measures the disk rarely, and must know of new room before the operator is told.
    if (this.#wasFull) {
      const bus = this.#peer!.kernel.bus();
      await Promise.all([
        bus.ask(blocksContract.refreshQuota, {}),
        bus.ask(resourcesContract.measureDisk, {}),
      ]);
    }
    this.#wasFull = status.state === 'full';
    this.emit({ kind: 'status', status });
  }

  async #startPeer(
    opened: OpenedSite,
    { quotaMiB, alertsFor }: Settings,
  ): Promise<Peer['lull']['self']> {
    await this.#bindTo(opened.address);
    const identity = await this.#getOrSave(identityEntry, randomBytes(32).toString('hex'));
    const peer = await startPeer({ ...opened, identity, storage: this.#storage, role: 'store' });
    this.#peer = peer;
    const scope = (this.#scope = new Scope(peer.kernel.clock));
    // The jobs must be seen as the disk has them, or one that has ended since would count as old.
    if (alertsFor !== undefined)
      peer.kernel.onKernel((bus) =>
        watchAlerts(scope, { bus, lull: peer.lull }, alertsFor, (alert) =>
          this.emit({ kind: 'alert', alert }),
        ),
      );
    await peer.lull.ready;
    const bus = peer.kernel.bus();
    unwrap(await bus.ask(resourcesContract.setLimits, { storageMiB: quotaMiB }));
    bus.watch(blocksContract, 'usage', ({ committed, allowedBytes, problem, clockJump }) => {
      // Overdue data fills every store in the end, but makes room.
      const { bytes: usedBytes, objects } = committed;
      if (clockJump) this.#warnOfClockJump(clockJump);
      if (problem !== '') {
        this.#warnThrottled(problem);
        if (!this.#isRefusing) this.#refusedAt = performance.now();
      }
      this.#isRefusing = problem !== '';
      this.#isNearlyFull =
        Math.max(usedBytes / allowedBytes, objects / manifestsMax) > warningThreshold;
      if (usedBytes > warningThreshold * allowedBytes)
        this.#warnThrottled(
          `The store is running out of ${allowedBytes < quotaMiB * 2 ** 20 ? 'disk space' : 'quota'}, and may refuse data.`,
        );
      if (objects > warningThreshold * manifestsMax)
        this.#warnThrottled(
          `The store is nearing its limit of ${manifestsMax} objects, and may refuse data.`,
        );
    });
    bus.watch(namesContract, 'names', ({ names }) => this.emit({ kind: 'names', names }));
    watchDueRenewals(peer.kernel, (jobs) => this.emit({ kind: 'due', jobs }));
    return peer.lull.self;
  }

  /** Resolves if the site's peers no longer meet this store. */
  get outdated(): Promise<OutdatedCause> {
    return this.#peer!.kernel.outdated;
  }

  async close(): Promise<void> {
    clearInterval(this.#statusTimer);
    await this.#scope?.close();
    await this.#peer?.stop();
    this.#storage.close();
  }

  /** Usage alone does not make a store full, because much of its data may be evictable. */
  #status(): StoreStatus {
    const status = this.#storage.status();
    if (status.state !== 'ok' || this.#refusedAt === undefined) return status;
    const isRecent = performance.now() - this.#refusedAt < fullAfterRefusalMs;
    if (this.#isRefusing || this.#isNearlyFull || isRecent)
      return { state: 'full', reason: 'it has refused data' };
    this.#refusedAt = undefined;
    return status;
  }

  /**
   * Jobs and files of a private network must never be served to another.
   * @throws LullError 'bad-input'
   */
  async #bindTo({ networkKey }: SiteAddress): Promise<void> {
    const network =
      networkKey === null
        ? publicNetwork
        : await networkNameOf(webDigest.sha256, bytesOfHex(networkKey));
    if ((await this.#getOrSave(networkEntry, network)) !== network)
      throw badInput(
        'The store folder holds the data of another network. Choose another --directory.',
      );
  }

  /**
   * Writes only the first time, so that a restart works on a full disk.
   * @throws LullError 'bad-input'
   */
  async #getOrSave(key: string, value: string): Promise<string> {
    const stored = unwrap(await this.#storage.get('meta', key));
    if (typeof stored === 'string') return stored;
    const written = await this.#storage.write([{ table: 'meta', key, value }]);
    if (!written.ok) throw badInput(`The store cannot be set up. ${written.fault.message}`);
    return value;
  }

  /** Only the operator can tell a wrong date from a long absence. */
  #warnOfClockJump(jump: { from: number; to: number }): void {
    if (jump.from === this.#reportedJumpFrom) return;
    this.#reportedJumpFrom = jump.from;
    const [from, to] = [jump.from, jump.to].map((time) =>
      new Date(time).toISOString().slice(0, 10),
    );
    this.emit({
      kind: 'warning',
      message: `The date has moved from ${from} to ${to}. If that is wrong, correct the clock: after three days, the store deletes what has expired by it.`,
    });
  }

  #warnThrottled(message: string): void {
    if (performance.now() - (this.#warnedAt.get(message) ?? -Infinity) < warnAgainMs) return;
    this.#warnedAt.set(message, performance.now());
    this.emit({ kind: 'warning', message });
  }
}
