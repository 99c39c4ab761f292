// Finds which other groups may hold an object, and their contacts. These are only hints: what is
// read is verified against its hash.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { GroupId, ObjectId, PeerId } from '../../../../lib/ids.ts';
import { rankByRendezvous } from '../../../../lib/distributed/rendezvous-hashing.ts';
import { singleFlight } from '../../../../lib/async/single-flight.ts';
import type { Clock } from '../../../../platform/ports.ts';
import { hintedGroupsMax } from '../../../../protocol/contracts/blocks.ts';
import {
  groupsContract,
  type GroupsView,
  type Neighbour,
} from '../../../../protocol/contracts/groups.ts';
import { trackerContract, type GroupContacts } from '../../../../protocol/contracts/tracker.ts';
import type { Bus } from '../../../../platform/service.ts';
import { findStoreNodes } from '../../../../platform/requests/find-store-nodes.ts';

const hintsMax = 100_000;
const cachedGroupsMax = 1_024;
/**
 * Contacts are reused until they have been idle for this long, so that a series of reads uses the
 * same links.
 */
const contactsIdleMs = 20_000;
const contactsPerNeighbour = 3;

/**
 * Caches may be partial and are many. They have their own key, so that they cannot crowd the
 * holders out of the tracker's sample.
 */
type KeyKind = 'object' | 'cached';
export const trackerKey = (kind: KeyKind, id: ObjectId) => `${kind} ${id}`;

export class ObjectLocator {
  readonly #hints = new Map<ObjectId, readonly GroupId[]>();
  /**
   * The bundle that references a large object. The two travel together, and only the bundle is
   * announced.
   */
  readonly #bundles = new Map<ObjectId, ObjectId>();
  readonly #contacts = new Map<GroupId, { readonly contacts: PeerId[]; readonly until: number }>();
  readonly #resolving = new Map<GroupId, Promise<GroupContacts>>();
  readonly #lookups = new Map<string, Promise<GroupContacts[]>>();
  #view: GroupsView | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly bus: Bus,
  ) {}

  watch(): void {
    this.bus.watch(groupsContract, 'view', (view) => (this.#view = view));
  }

  /** The latest hints come first. */
  hint(ids: readonly ObjectId[], groups: readonly GroupId[]): void {
    if (groups.length === 0) return;
    const latest = groups.slice(0, hintedGroupsMax);
    for (const id of ids) {
      const earlier = this.#hints.get(id)?.filter((group) => !latest.includes(group)) ?? [];
      this.#hints.delete(id);
      this.#hints.set(
        id,
        earlier.length === 0 ? latest : [...latest, ...earlier].slice(0, hintedGroupsMax),
      );
    }
    evictOldest(this.#hints, hintsMax);
  }

  referencedBy(bundle: ObjectId, ids: readonly ObjectId[]): void {
    for (const id of ids) {
      this.#bundles.delete(id);
      this.#bundles.set(id, bundle);
    }
    evictOldest(this.#bundles, hintsMax);
  }

  /** The hinted groups other than this tab's own. */
  hintsOf(id: ObjectId): GroupId[] {
    const groups = new Set(this.#withBundle(id).flatMap((each) => this.#hints.get(each) ?? []));
    groups.delete(this.bus.self.group());
    return [...groups].slice(0, hintedGroupsMax);
  }

  /** `peer` has delivered, so it is tried first next time. */
  confirm(id: ObjectId, { group, contacts }: GroupContacts, peer: PeerId): void {
    this.hint([id], [group]);
    this.#cache(group, [peer, ...contacts.filter((other) => other !== peer)]);
  }

  /** None of the group's contacts has delivered: they may have left. */
  invalidate(group: GroupId): void {
    this.#contacts.delete(group);
  }

  hinted(id: ObjectId): Promise<GroupContacts[]> {
    return Promise.all(
      this.hintsOf(id).map((group) =>
        singleFlight(this.#resolving, group, () => this.#resolve(group)),
      ),
    );
  }

  async announced(kind: KeyKind, id: ObjectId): Promise<GroupContacts[]> {
    const lookUp = (key: string) =>
      singleFlight(this.#lookups, key, async () => {
        const reply = await this.bus.ask(trackerContract.findGroups, { key });
        return reply.ok && reply.value.body.online ? reply.value.body.groups : [];
      });
    return (
      await Promise.all(this.#withBundle(id).map((each) => lookUp(trackerKey(kind, each))))
    ).flat();
  }

  /** Store nodes hold more objects than the tracker lets them announce. */
  storeNodes(): Promise<GroupContacts[]> {
    return singleFlight(this.#lookups, 'store nodes', async () =>
      (await findStoreNodes(this.bus)).map(({ group, peer }) => ({ group, contacts: [peer] })),
    );
  }

  /** The neighbouring groups that are reachable. */
  neighbours(): Neighbour[] {
    return this.#view?.neighbours.filter(({ up }) => up) ?? [];
  }

  /** A few members of each neighbour. Each tab picks different ones, which spreads the load. */
  nearby(): GroupContacts[] {
    return this.neighbours().map(({ group, members }) => {
      const peers = members.map(({ peer }) => peer);
      return {
        group,
        contacts: rankByRendezvous(this.bus.self.peer, peers).slice(0, contactsPerNeighbour),
      };
    });
  }

  #withBundle(id: ObjectId): ObjectId[] {
    const bundle = this.#bundles.get(id);
    return bundle === undefined ? [id] : [id, bundle];
  }

  async #resolve(group: GroupId): Promise<GroupContacts> {
    const cached = this.#contacts.get(group);
    if (cached !== undefined && cached.until > this.clock.now())
      return { group, contacts: cached.contacts };
    const reply = await this.bus.ask(trackerContract.getContacts, { group });
    const contacts =
      reply.ok && reply.value.body.group !== this.bus.self.group() ? reply.value.body.contacts : [];
    this.#cache(group, contacts);
    return { group, contacts };
  }

  #cache(group: GroupId, contacts: PeerId[]): void {
    this.#contacts.delete(group);
    this.#contacts.set(group, { contacts, until: this.clock.now() + contactsIdleMs });
    evictOldest(this.#contacts, cachedGroupsMax);
  }
}
