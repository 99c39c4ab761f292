// Exposes the network manager on the bus: links, routes, introductions and this tab's group.
import type { GroupId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { networkContract } from '../../protocol/contracts/network.ts';
import type { Service } from '../../platform/service.ts';
import type { Introductions } from './peer-signaling.ts';
import type { NetworkManager } from './network-manager.ts';

export function networkService(
  manager: NetworkManager,
  introductions: Introductions,
  setGroup: (group: GroupId) => void,
): Service<typeof networkContract> {
  return {
    contract: networkContract,
    handlers: {
      connect: async ({ peer }) => unwrap(await manager.open(peer)),
      disconnect: ({ peer }) => {
        manager.closeLink(peer);
        return {};
      },
      pinLinks: ({ members, bridgeEnds }) => {
        manager.pin(members, bridgeEnds);
        return {};
      },
      pruneLinks: () => {
        manager.closeIdle();
        return {};
      },
      listLinks: () => ({ links: manager.links() }),
      switchTransport: async ({ isOn }) => {
        if (isOn) void manager.start();
        else await manager.stop();
        return {};
      },
      listRoutes: () => manager.routes(),
      getLinkActivity: ({ peers }) => manager.transfers(peers),
      setGroup: ({ group }) => {
        setGroup(group);
        return {};
      },
      canIntroduce: ({ peer }) => ({ reaches: manager.reaches(peer) }),
      introduce: (offer, call) => introductions.handleOffer(offer, call),
    },
    start: () => undefined,
  };
}
