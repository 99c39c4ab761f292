// Exposes the network manager on the bus: links, routes, introductions and this tab's group.
import type { GroupId } from '../lib/ids.ts';
import { unwrap } from '../lib/outcome.ts';
import { networkContract } from '../protocol/contracts/network.ts';
import type { Service } from '../service.ts';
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
      links: {
        insert: async ({ peer }) => unwrap(await manager.open(peer)),
        delete: ({ peer }) => {
          manager.closeLink(peer);
          return {};
        },
        update: ({ members, bridgeEnds }) => {
          manager.pin(members, bridgeEnds);
          return {};
        },
        drop: () => {
          manager.closeIdle();
          return {};
        },
        query: () => ({ links: manager.links() }),
      },
      transport: {
        replace: async ({ isOn }) => {
          if (isOn) void manager.start();
          else await manager.stop();
          return {};
        },
      },
      routes: { query: () => manager.routes() },
      transfers: { query: ({ peers }) => manager.transfers(peers) },
      group: {
        replace: ({ group }) => {
          setGroup(group);
          return {};
        },
      },
      introductions: {
        query: ({ peer }) => ({ reaches: manager.reaches(peer) }),
        create: (offer, call) => introductions.handleOffer(offer, call),
      },
    },
    start: () => undefined,
  };
}
