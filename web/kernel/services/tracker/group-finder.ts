// Finds groups and their contacts: through the tracker, or among the neighbours while it is down.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { GroupId } from '../../../lib/ids.ts';
import { sample } from '../../../lib/collections/random-sample.ts';
import {
  contactsMax,
  type GroupsView,
  type Neighbour,
} from '../../../protocol/contracts/groups.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { GroupContacts } from '../../../protocol/contracts/tracker.ts';
import type { TrackerResult } from '../../../protocol/signaling/tracker.ts';
import { storeNodeKey } from '../../../platform/requests/find-store-nodes.ts';
import type { TrackerClient } from './client.ts';
import type { Platform } from '../../../platform/ports.ts';

/**
 * After an outage other tabs need up to this long to reconnect, so an empty result proves nothing
 * yet.
 */
export const recoveryMs = 20_000;
const cachedGroupsMax = 1_024;
const storeNodesCachedMs = 2_000;

export const successorKey = (group: GroupId) => `group ${group}`;

interface LocalGroup {
  view(): GroupsView | undefined;
  members(): readonly Member[];
}

export class GroupFinder {
  readonly #cachedContacts = new Map<GroupId, GroupContacts>();
  #hadOutage = false;
  #recoveredAt = -Infinity;
  #storeNodes: { readonly until: number; readonly result: Promise<TrackerResult> } | undefined;

  constructor(
    private readonly platform: Pick<Platform, 'clock' | 'random'>,
    private readonly client: TrackerClient,
    private readonly hash: (key: string) => string,
    private readonly local: LocalGroup,
  ) {}

  setOnline(online: boolean): void {
    this.#storeNodes = undefined;
    this.#hadOutage ||= !online;
    if (this.#hadOutage) this.#recoveredAt = this.platform.clock.now() + recoveryMs;
  }

  async groupsWith(key: string) {
    const { groups } = await this.#lookUp(key);
    if (groups === undefined || !this.#isConclusive(groups))
      return { groups: this.#liveNeighbours().map((one) => this.#contactsOf(one)), online: false };
    for (const found of groups) this.#cache(found.group, found);
    return { groups, online: true };
  }

  async contactsIn(group: GroupId) {
    const { groups } = await this.client.query({
      kind: 'contacts',
      group,
      successorKey: this.hash(successorKey(group)),
    });
    if (groups === undefined || !this.#isConclusive(groups))
      return { ...this.#offlineContacts(group), online: false };
    this.#cache(group, groups[0]);
    return { ...(groups[0] ?? { group, contacts: [] }), online: true };
  }

  /**
   * Every submit and upload asks for the store nodes, which would use up the tracker's request
   * rate.
   */
  #lookUp(key: string): Promise<TrackerResult> {
    const query = () => this.client.query({ kind: 'lookup', key: this.hash(key) });
    if (key !== storeNodeKey) return query();
    if (this.platform.clock.now() >= (this.#storeNodes?.until ?? -Infinity))
      this.#storeNodes = { until: this.platform.clock.now() + storeNodesCachedMs, result: query() };
    return this.#storeNodes!.result;
  }

  #isConclusive(groups: readonly GroupContacts[]) {
    return groups.length > 0 || this.platform.clock.now() >= this.#recoveredAt;
  }

  #cache(group: GroupId, found: GroupContacts | undefined): void {
    this.#cachedContacts.delete(group);
    if (found !== undefined) this.#cachedContacts.set(group, found);
    evictOldest(this.#cachedContacts, cachedGroupsMax);
  }

  #samplePeers(of: readonly Pick<Member, 'peer'>[]) {
    return sample(of, contactsMax, this.platform.random).map(({ peer }) => peer);
  }

  /** The far ends of bridges come first: they are reachable without the server. */
  #contactsOf(neighbour: Neighbour): GroupContacts {
    return {
      group: neighbour.group,
      contacts: [
        ...new Set([
          ...neighbour.bridges.map(({ there }) => there),
          ...this.#samplePeers(neighbour.members),
        ]),
      ].slice(0, contactsMax),
    };
  }

  #liveNeighbours() {
    return this.local.view()?.neighbours.filter(({ up }) => up) ?? [];
  }

  #offlineContacts(group: GroupId): GroupContacts {
    const view = this.local.view();
    if (view?.answersFor.includes(group))
      return { group: view.group, contacts: this.#samplePeers(this.local.members()) };
    const neighbour = this.#liveNeighbours().find(({ answersFor }) => answersFor.includes(group));
    return neighbour === undefined
      ? (this.#cachedContacts.get(group) ?? { group, contacts: [] })
      : this.#contactsOf(neighbour);
  }
}
