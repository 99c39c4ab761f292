// The state of this tab's own group that the components of the groups service share, and its
// description for neighbours.
import type { GroupId, PeerId } from '../../../lib/ids.ts';
import { neighbourUpdateEveryMs } from '../../../protocol/limits.ts';
import {
  contactsMax,
  type groupsContract,
  type BridgeReport,
  type GroupDetails,
  type GroupLoad,
} from '../../../protocol/contracts/groups.ts';
import type { GroupView } from '../../../protocol/contracts/membership.ts';
import type { LinkInfo } from '../../../protocol/contracts/network.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import { GroupAliases } from './group-aliases.ts';
import { NeighbourTable, detailsVersionOf, type NeighbourEntry } from './neighbour-table.ts';
import { groupLoadOf, encodeMemberStates } from './group-load.ts';

export class LocalGroup {
  id: GroupId;
  members: GroupView['members'] = [];
  memberPeers: ReadonlySet<PeerId> = new Set();
  links: ReadonlyMap<PeerId, LinkInfo> = new Map();
  waitingParts = 0;
  /** Until then the members are not known yet, and every tab would elect itself as a bridge. */
  settledAt = 0;
  readonly neighbours: NeighbourTable;
  readonly aliases: GroupAliases;
  #contacts: { readonly list: GroupDetails['neighbours']; readonly at: number } = {
    list: [],
    at: -Infinity,
  };

  constructor(private readonly context: ServiceContext<typeof groupsContract>) {
    this.id = context.self.group();
    this.aliases = new GroupAliases(this.id);
    this.neighbours = new NeighbourTable(context.self.peer, this.id);
  }

  isMember(peer: PeerId): boolean {
    return this.memberPeers.has(peer);
  }

  get load(): GroupLoad {
    return groupLoadOf(this.members, this.waitingParts);
  }

  /**
   * The bridge message for `to`, a neighbour's member that has version `has` of this group's
   * details.
   */
  bridgeMessage(to: PeerId, entry: NeighbourEntry, has: string | null): BridgeReport {
    const members = this.members.toSorted((a, b) => (a.peer < b.peer ? -1 : 1));
    const details: GroupDetails = {
      answersFor: this.aliases.list(this.context.platform.clock.now()),
      members: members.map(({ peer, identity, store }) => ({ peer, identity, store })),
      neighbours: this.#neighbourContacts(),
    };
    const version = detailsVersionOf(details);
    const have = entry.source === to ? entry.version : null;
    return {
      group: this.id,
      load: this.load,
      states: encodeMemberStates(members),
      version,
      details: has === version ? null : details,
      have,
    };
  }

  /**
   * This group's neighbours and whom to dial there, for groups that lack neighbours. Cached for a
   * while, so that the details do not get a new version each time.
   */
  #neighbourContacts(): GroupDetails['neighbours'] {
    const now = this.context.platform.clock.now();
    const { neighbours } = this;
    const cached = this.#contacts;
    const groups = [...neighbours.entries.keys()];
    const isSame =
      cached.list.length === groups.length &&
      cached.list.every(({ group }, at) => group === groups[at]);
    if (!isSame || now - cached.at >= neighbourUpdateEveryMs) {
      const list = [...neighbours.entries.values()].map((entry) => ({
        group: entry.group,
        contacts: neighbours.dialOrder(entry).slice(0, contactsMax),
      }));
      this.#contacts = { list, at: now };
    }
    return this.#contacts.list;
  }
}
