// The names service: gossips users' display names within the group and, over bridges, to the neighbouring groups, but no further. Nothing is sent until a user has chosen a name.
//
//   a tab with a name   -> every member it meets, and again when the name changes
//   an active bridge    -> its group's names to the neighbour, and the neighbour's to its members
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { IdentityId, PeerId } from '../../lib/ids.ts';
import { ownNameOf } from '../../lib/own-name.ts';
import { speakingBridge } from '../../lib/speaking-bridge.ts';
import type { Cancel } from '../../platform.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { membershipContract, type Member } from '../../protocol/contracts/membership.ts';
import { namesContract, namesMax, namesPerMessageMax, nameStatement, type SignedName } from '../../protocol/contracts/names.ts';
import type { Service, ServiceFactory } from '../../service.ts';

/** Delay before resending to an unreachable tab. */
const againMs = 5_000;

export const namesService: ServiceFactory<typeof namesContract> = (context): Service<typeof namesContract> => {
  const { self } = context;
  const { signer, clock } = context.platform;
  const cancels: Cancel[] = [];
  /** Ordered from least to most recently updated. */
  const known = new Map<IdentityId, SignedName>();
  /** Names received over a bridge, which this tab forwards to its own group. */
  const brought = new Set<IdentityId>();
  /** The names sent to each tab, with their timestamps. */
  const told = new Map<PeerId, Map<IdentityId, number>>();
  let members: readonly Member[] = [];
  let bridges: readonly PeerId[] = [];
  let again: Cancel | undefined;

  const isMember = (peer: PeerId) => members.some((member) => member.peer === peer);

  const tellAll = () => {
    if (known.size === 0) return;
    const here = new Set(members.map(({ identity }) => identity));
    const names = [...known.values()];
    const inside = names.filter(({ identity }) => identity === self.identity || brought.has(identity));
    for (const { peer } of members) if (peer !== self.peer) void tell(peer, inside);
    const outside = names.filter(({ identity }) => here.has(identity));
    for (const peer of bridges) void tell(peer, outside);
  };

  const tell = async (peer: PeerId, names: readonly SignedName[]) => {
    const has = told.get(peer) ?? new Map<IdentityId, number>();
    const news = names.filter(({ identity, at }) => (has.get(identity) ?? -1) < at).slice(-namesPerMessageMax);
    if (news.length === 0) return;
    told.set(peer, has);
    for (const { identity, at } of news) has.set(identity, at);
    const answer = await context.ask(namesContract, 'told', 'update', { names: news }, { peer });
    // Do not retry a tab that lacks this service.
    if (answer.ok || answer.fault.code === 'unknown-uri' || cancels.length === 0) return;
    for (const { identity } of news) has.delete(identity);
    again ??= clock.after(againMs, () => {
      again = undefined;
      tellAll();
    });
  };

  const publish = () => {
    const names = [...known.values()].flatMap(({ identity, name: said }) => {
      const shown = ownNameOf(said);
      return shown === '' ? [] : [{ identity, name: shown }];
    });
    context.publish('names', { names });
  };

  const keep = (name: SignedName) => {
    // Reinsert, so that the least recently updated name is evicted first.
    known.delete(name.identity);
    known.set(name.identity, name);
    forgetOldest(known, namesMax);
    publish();
  };

  const forgetGone = () => {
    for (const peer of told.keys()) if (!isMember(peer) && !bridges.includes(peer)) told.delete(peer);
  };

  return {
    contract: namesContract,
    handlers: {
      own: {
        replace: async ({ name, at }) => {
          const own = { identity: self.identity, name, at };
          keep({ ...own, signature: await signer.sign(nameStatement(self.network, own)) });
          tellAll();
          return {};
        },
      },
      told: {
        update: async ({ names }, { from }) => {
          const abroad = !isMember(from);
          for (const name of names) {
            if (name.identity === self.identity) continue;
            const isNews = () => (known.get(name.identity)?.at ?? -1) < name.at;
            if (isNews() && !(await signer.verify(name.identity, nameStatement(self.network, name), name.signature))) continue;
            if (isNews()) keep(name);
            if (abroad) brought.add(name.identity);
          }
          for (const identity of brought) if (!known.has(identity)) brought.delete(identity);
          tellAll();
          return {};
        },
      },
    },
    start: () => {
      if (cancels.length > 0) return;
      publish();
      cancels.push(
        context.watch(membershipContract, 'view', (view) => {
          members = view.members;
          forgetGone();
          tellAll();
        }),
        context.watch(groupsContract, 'view', ({ neighbours }) => {
          bridges = neighbours.flatMap(({ up, bridges: between }) => {
            const speaking = up ? speakingBridge(between) : undefined;
            return speaking?.here === self.peer ? [speaking.there] : [];
          });
          forgetGone();
          tellAll();
        }),
      );
    },
    stop: () => {
      for (const cancel of cancels.splice(0)) cancel();
      again?.();
      again = undefined;
    },
  };
};
