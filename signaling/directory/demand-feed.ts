// Pushes the groups that want workers to the subscribers of one network. The groups lie on a hash
// ring and each subscriber sees the few that follow its own position, so its sample stays stable
// while other groups come and go.
import type { GroupId, PeerId } from '../../web/lib/ids.ts';
import { hash53 } from '../../web/lib/distributed/rendezvous-hashing.ts';
import { sampledGroupsMax } from '../../web/protocol/contracts/tracker.ts';
import type { TrackerFrame } from '../../web/protocol/signaling/tracker.ts';

const batchMs = 100;
/** A subscriber moves to a new position after one to two times this. */
const rotateMs = 60_000;

export interface DemandFeedHost {
  readonly clock: { now(): number; after(ms: number, run: () => void): () => void };
  readonly random: { fraction(): number };
  send(peer: PeerId, frame: TrackerFrame): void;
}

interface Participant {
  readonly peer: PeerId;
  readonly group: GroupId;
}

interface Subscription {
  readonly position: number;
  readonly cancelRotation: () => void;
  lastSent: string | undefined;
}

export class DemandFeed {
  readonly #demand = new Map<Participant, string>();
  readonly #subscriptions = new Map<Participant, Subscription>();
  /** Clients can choose their group's id, but must not be able to choose its position. */
  readonly #salt: number;
  #scheduled = false;

  constructor(private readonly host: DemandFeedHost) {
    this.#salt = host.random.fraction();
  }

  demandOf(participant: Participant): string | null {
    return this.#demand.get(participant) ?? null;
  }

  setDemand(participant: Participant, demand: string | null): void {
    if (demand === this.demandOf(participant)) return;
    if (demand === null) this.#demand.delete(participant);
    else this.#demand.set(participant, demand);
    this.refresh();
  }

  subscribe(participant: Participant, lastSent?: string): void {
    const { clock, random } = this.host;
    this.unsubscribe(participant);
    const subscription: Subscription = {
      position: random.fraction() * 2 ** 53,
      cancelRotation: clock.after(Math.round(rotateMs * (1 + random.fraction())), () =>
        this.subscribe(participant, subscription.lastSent),
      ),
      lastSent,
    };
    this.#subscriptions.set(participant, subscription);
    this.refresh();
  }

  unsubscribe(participant: Participant): void {
    this.#subscriptions.get(participant)?.cancelRotation();
    this.#subscriptions.delete(participant);
  }

  /** Schedules a push to every subscriber whose sample has changed. */
  refresh(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.host.clock.after(batchMs, () => {
      this.#scheduled = false;
      this.#push();
    });
  }

  #push(): void {
    const ring = this.#ring();
    for (const [subscriber, subscription] of this.#subscriptions) {
      const start = ring.findLastIndex(({ position }) => position < subscription.position) + 1;
      const groups = Array.from(
        { length: Math.min(ring.length, sampledGroupsMax + 1) },
        (_, i) => ring[(start + i) % ring.length]!,
      )
        .filter(({ group }) => group !== subscriber.group)
        .slice(0, sampledGroupsMax)
        .map(({ group, version }) => ({ group, version }))
        .toSorted((a, b) => (a.group < b.group ? -1 : 1));
      const text = JSON.stringify(groups);
      if (text === subscription.lastSent) continue;
      subscription.lastSent = text;
      this.host.send(subscriber.peer, { type: 'demand', groups });
    }
  }

  #ring(): { group: GroupId; version: string; position: number }[] {
    const byGroup = new Map<GroupId, Set<string>>();
    for (const [{ group }, demand] of this.#demand)
      byGroup.set(group, (byGroup.get(group) ?? new Set<string>()).add(demand));
    return Array.from(byGroup, ([group, demands]) => ({
      group,
      version: hash53([...demands].toSorted().join()).toString(36),
      position: hash53(`${this.#salt} ${group}`),
    })).toSorted((a, b) => a.position - b.position);
  }
}
