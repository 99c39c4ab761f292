// Keeps the group's members, and the peers across this tab's active bridges, up to date. Each gets
// the versions that it has not acknowledged, so nothing is sent while nothing changes.
import { activeBridgeOf } from '../../lib/distributed/active-bridge.ts';
import type { PeerId } from '../../lib/ids.ts';
import type { Outcome } from '../../lib/outcome.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { membershipContract, type Member } from '../../protocol/contracts/membership.ts';
import { recordsPerMessageMax, type KeyVersion, type Version } from '../../protocol/gossip.ts';
import { Reconciler } from '../../platform/runtime/reconciler.ts';
import { Timer } from '../../platform/runtime/timer.ts';
import type { ScopedBus } from '../../platform/service.ts';
import { isNewer } from './gossip.ts';

const retryPolicy = { retryMs: 2_000, retryMsMax: 30_000, repeatMs: 0 };

export type Audience = 'members' | 'neighbours';

export class Disseminator<Entry extends KeyVersion> {
  /** Including this tab. */
  members: readonly Member[] = [];
  #bridges: readonly PeerId[] = [];
  readonly #acknowledged = new Map<PeerId, Map<string, Version>>();
  readonly #sends: Reconciler<PeerId>;
  readonly #timer: Timer;

  constructor(
    private readonly bus: ScopedBus,
    /** Determines how far records spread. */
    private readonly entriesFor: (audience: Audience) => readonly Entry[],
    private readonly send: (peer: PeerId, entries: readonly Entry[]) => Promise<Outcome<unknown>>,
  ) {
    this.#sends = new Reconciler(bus.scope, retryPolicy);
    this.#timer = new Timer(bus.scope, () => this.#sendAll());
  }

  start(): void {
    this.bus.watch(membershipContract, 'view', ({ members }) => {
      this.members = members;
      this.#sendAll();
    });
    this.bus.watch(groupsContract, 'view', ({ neighbours }) => {
      this.#bridges = neighbours.flatMap(({ up, bridges }) => {
        const active = up ? activeBridgeOf(bridges) : undefined;
        return active?.here === this.bus.self.peer ? [active.there] : [];
      });
      this.#sendAll();
    });
  }

  /** Call it when the entries have changed. */
  schedule(): void {
    this.#timer.startWithin(0);
  }

  #sendAll(): void {
    const [inside, outside] = [this.entriesFor('members'), this.entriesFor('neighbours')];
    const targets = new Map<PeerId, readonly Entry[]>();
    if (outside.length > 0) for (const peer of this.#bridges) targets.set(peer, outside);
    if (inside.length > 0) for (const { peer } of this.members) targets.set(peer, inside);
    targets.delete(this.bus.self.peer);
    this.#sends.retainOnly((peer) => targets.has(peer));
    for (const peer of this.#acknowledged.keys())
      if (!targets.has(peer)) this.#acknowledged.delete(peer);
    for (const [peer, entries] of targets) this.#sendTo(peer, entries);
  }

  #sendTo(peer: PeerId, entries: readonly Entry[]): void {
    const known = this.#acknowledged.get(peer);
    const missing = entries.filter(({ key, version }) => isNewer(version, known?.get(key)));
    if (missing.length === 0) return;
    this.#timer.start(retryPolicy.retryMs);
    void this.#sends.attempt(peer, async () => {
      const batch = missing.slice(-recordsPerMessageMax);
      if (!(await this.send(peer, batch)).ok) return false;
      // Rebuilt from the current entries, so that it never outgrows them.
      const versions = new Map(entries.map(({ key }) => [key, known?.get(key) ?? []]));
      for (const { key, version } of batch) versions.set(key, version);
      this.#acknowledged.set(peer, versions);
      this.schedule();
      return true;
    });
  }
}
