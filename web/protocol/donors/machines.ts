// Groups the tabs of one browser, which share an identity, into one machine.
import { groupBy } from '../../lib/collections/group-by.ts';
import type { IdentityId, PeerId, StoreId } from '../../lib/ids.ts';

export interface MachineTab {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly store: StoreId | null;
  /** Whether the tab is a dormant donor, which names no store, although it has one. */
  readonly isDormant?: boolean;
}

export interface Machine<Tab extends MachineTab> {
  /** The tab that has the store and donates, or else the first one. */
  readonly member: Tab;
  readonly peers: readonly PeerId[];
}

/**
 * Groups tabs into machines, in the order of their first tabs. Two stores of one identity are two
 * browsers.
 */
export function machinesOf<Tab extends MachineTab>(tabs: readonly Tab[]): Machine<Tab>[] {
  const isLeader = ({ store, isDormant }: Tab) => store !== null || isDormant === true;
  const firstLeaders = new Map(
    [...groupBy(tabs, ({ identity }) => identity)].map(([identity, siblings]) => [
      identity,
      siblings.find(isLeader) ?? siblings[0]!,
    ]),
  );
  const peersByLeader = new Map<Tab, PeerId[]>();
  for (const tab of tabs) {
    const leader = isLeader(tab) ? tab : firstLeaders.get(tab.identity)!;
    if (!peersByLeader.has(leader)) peersByLeader.set(leader, []);
    peersByLeader.get(leader)!.push(tab.peer);
  }
  return [...peersByLeader].map(([member, peers]) => ({ member, peers }));
}
