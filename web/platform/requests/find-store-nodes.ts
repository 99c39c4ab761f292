// Finds the network's store nodes: peers that are always on, keep the data of every group, and
// compute nothing.
import type { GroupId, PeerId } from '../../lib/ids.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { trackerContract } from '../../protocol/contracts/tracker.ts';
import { isStoreNode } from '../../protocol/donors/offer.ts';
import type { Bus, ScopedBus } from '../service.ts';

/** What each store node announces to the tracker. */
export const storeNodeKey = 'store nodes';

const cacheMs = 5_000;

export interface StoreNode {
  readonly group: GroupId;
  readonly peer: PeerId;
}

/**
 * The store nodes of this group, and one of each other group that the tracker lists. Never includes
 * this peer.
 */
export async function findStoreNodes(bus: Bus): Promise<StoreNode[]> {
  const [view, found] = await Promise.all([
    bus.ask(membershipContract.getView, {}),
    bus.ask(trackerContract.findGroups, { key: storeNodeKey }),
  ]);
  const near = (view.ok ? view.value.body.members : [])
    .filter(
      ({ peer, status, offer }) =>
        peer !== bus.self.peer && status === 'alive' && isStoreNode(offer),
    )
    .map(({ peer }) => ({ group: bus.self.group(), peer }));
  // The tracker lists announcers first.
  const far = (found.ok && found.value.body.online ? found.value.body.groups : []).flatMap(
    ({ group, contacts: [peer] }) => (peer === undefined ? [] : [{ group, peer }]),
  );
  return [...near, ...far];
}

/** `findStoreNodes` for background work, which may be a few seconds out of date. */
export function storeNodeCache(bus: ScopedBus): () => Promise<readonly StoreNode[]> {
  let cached: { readonly at: number; readonly nodes: Promise<StoreNode[]> } | undefined;
  return () => {
    const now = bus.scope.now();
    if (cached === undefined || now - cached.at >= cacheMs)
      cached = { at: now, nodes: findStoreNodes(bus) };
    return cached.nodes;
  };
}
