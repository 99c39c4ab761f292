// The names service: gossips users' display names within the group and, over bridges, to the
// neighbouring groups, but no further. Nothing is sent until a user has chosen a name.
//
//   a tab with a name   -> every member it meets, and again when the name changes
//   an active bridge    -> its group's names to the neighbour, and the neighbour's to its members
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { IdentityId, PeerId } from '../../lib/ids.ts';
import { sanitizeDisplayName } from '../../lib/identity/sanitize-display-name.ts';
import { activeBridgeOf } from '../../lib/distributed/active-bridge.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { membershipContract, type Member } from '../../protocol/contracts/membership.ts';
import {
  namesContract,
  namesMax,
  namesPerMessageMax,
  nameStatement,
  type SignedName,
} from '../../protocol/contracts/names.ts';
import { Timer } from '../../runtime/timer.ts';
import type { Service, ServiceFactory } from '../../service.ts';

/** Delay before resending to an unreachable tab. */
const retryMs = 5_000;

export const namesService: ServiceFactory<typeof namesContract> = (
  context,
): Service<typeof namesContract> => {
  const { self, scope } = context;
  const { signer } = context.platform;
  /** Ordered from least to most recently updated. */
  const cached = new Map<IdentityId, SignedName>();
  /** Names received over a bridge, which this tab forwards to its own group. */
  const imported = new Set<IdentityId>();
  /** The names sent to each tab, with their timestamps. */
  const sent = new Map<PeerId, Map<IdentityId, number>>();
  let members: readonly Member[] = [];
  let bridges: readonly PeerId[] = [];
  const retry = new Timer(scope, () => sendAll());

  const isMember = (peer: PeerId) => members.some((member) => member.peer === peer);

  const sendAll = () => {
    if (cached.size === 0) return;
    const here = new Set(members.map(({ identity }) => identity));
    const names = [...cached.values()];
    const inside = names.filter(
      ({ identity }) => identity === self.identity || imported.has(identity),
    );
    for (const { peer } of members) if (peer !== self.peer) void send(peer, inside);
    const outside = names.filter(({ identity }) => here.has(identity));
    for (const peer of bridges) void send(peer, outside);
  };

  const send = async (peer: PeerId, names: readonly SignedName[]) => {
    const sentToPeer = sent.get(peer) ?? new Map<IdentityId, number>();
    const updates = names
      .filter(({ identity, at }) => (sentToPeer.get(identity) ?? -1) < at)
      .slice(-namesPerMessageMax);
    if (updates.length === 0) return;
    sent.set(peer, sentToPeer);
    for (const { identity, at } of updates) sentToPeer.set(identity, at);
    const reply = await context.ask(namesContract, 'told', 'update', { names: updates }, { peer });
    if (reply.ok) return;
    for (const { identity } of updates) sentToPeer.delete(identity);
    retry.start(retryMs);
  };

  const publish = () => {
    const names = [...cached.values()].flatMap(({ identity, name: chosen }) => {
      const shown = sanitizeDisplayName(chosen);
      return shown === '' ? [] : [{ identity, name: shown }];
    });
    context.publish('names', { names });
  };

  const cache = (name: SignedName) => {
    // Reinsert, so that the least recently updated name is evicted first.
    cached.delete(name.identity);
    cached.set(name.identity, name);
    evictOldest(cached, namesMax);
    publish();
  };

  const pruneSent = () => {
    for (const peer of sent.keys())
      if (!isMember(peer) && !bridges.includes(peer)) sent.delete(peer);
  };

  return {
    contract: namesContract,
    handlers: {
      own: {
        replace: async ({ name, at }) => {
          const own = { identity: self.identity, name, at };
          cache({ ...own, signature: await signer.sign(nameStatement(self.network, own)) });
          sendAll();
          return {};
        },
      },
      told: {
        update: async ({ names }, { from }) => {
          const isRemote = !isMember(from);
          for (const name of names) {
            if (name.identity === self.identity) continue;
            const isNewer = () => (cached.get(name.identity)?.at ?? -1) < name.at;
            if (
              isNewer() &&
              !(await signer.verify(
                name.identity,
                nameStatement(self.network, name),
                name.signature,
              ))
            )
              continue;
            if (isNewer()) cache(name);
            if (isRemote) imported.add(name.identity);
          }
          for (const identity of imported) if (!cached.has(identity)) imported.delete(identity);
          sendAll();
          return {};
        },
      },
    },
    start: () => {
      publish();
      context.watch(membershipContract, 'view', (view) => {
        members = view.members;
        pruneSent();
        sendAll();
      });
      context.watch(groupsContract, 'view', ({ neighbours }) => {
        bridges = neighbours.flatMap(({ up, bridges: between }) => {
          const speaking = up ? activeBridgeOf(between) : undefined;
          return speaking?.here === self.peer ? [speaking.there] : [];
        });
        pruneSent();
        sendAll();
      });
    },
  };
};
