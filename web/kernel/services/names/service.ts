// The names service: gossips users' display names within the group and, over bridges, to the
// neighbouring groups. The roster adds those of other groups. Nothing is sent until a user has
// chosen a name.
//
//   a tab with a name   -> every member it meets, and again when the name changes
//   an active bridge    -> its group's names to the neighbour, and the neighbour's to its members
import { Disseminator, type Audience } from '../../gossip/disseminator.ts';
import { Gossip } from '../../gossip/gossip.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { IdentityId, PeerId } from '../../../lib/ids.ts';
import {
  namesContract,
  namesMax,
  namesTopic,
  nameStatement,
  type SignedName,
} from '../../../protocol/contracts/names.ts';
import type { Service, ServiceFactory } from '../../../platform/service.ts';
import { NameBook } from './name-book.ts';

const toEntry = (record: SignedName) => ({ key: record.identity, version: [record.at], record });

export const namesService: ServiceFactory<typeof namesContract> = (
  context,
): Service<typeof namesContract> => {
  const { self } = context;
  const { signer } = context.platform;
  /** Ordered from least to most recently updated. */
  const cached = new Map<IdentityId, SignedName>();
  /** Names received over a bridge, which this tab forwards to its own group. */
  const imported = new Set<IdentityId>();
  const book = new NameBook(context);
  const gossip = new Gossip(context, namesTopic, { accept });
  const disseminator = new Disseminator(
    context,
    (audience) => namesFor(audience).map(toEntry),
    (peer, missing) => gossip.push(peer, missing),
  );

  function namesFor(audience: Audience): SignedName[] {
    return [...cached.values()].filter(({ identity }) =>
      audience === 'members'
        ? identity === self.identity || imported.has(identity)
        : disseminator.members.some((member) => member.identity === identity),
    );
  }

  async function accept(name: SignedName, from: PeerId): Promise<void> {
    const { identity, at, signature } = name;
    if (identity === self.identity) return;
    const isNewer = () => (cached.get(identity)?.at ?? -1) < at;
    const isRemote = !disseminator.members.some(({ peer }) => peer === from);
    const statement = nameStatement(self.network, name);
    if (isNewer() && !(await signer.verify(identity, statement, signature))) return;
    if (isNewer()) cache(name);
    if (isRemote) imported.add(identity);
    disseminator.schedule();
  }

  const cache = (name: SignedName) => {
    // Reinsert, so that the least recently updated name is evicted first.
    cached.delete(name.identity);
    cached.set(name.identity, name);
    evictOldest(cached, namesMax);
    for (const identity of imported) if (!cached.has(identity)) imported.delete(identity);
    book.record([name]);
  };

  return {
    contract: namesContract,
    handlers: {
      setOwnName: async ({ name, at }) => {
        const own = { identity: self.identity, name, at };
        cache({ ...own, signature: await signer.sign(nameStatement(self.network, own)) });
        disseminator.schedule();
        return {};
      },
      recordNames: ({ names }) => {
        book.record(names.filter(({ identity }) => identity !== self.identity));
        return {};
      },
      listNames: () => ({ names: book.list() }),
      ...gossip.handlers,
    },
    async start() {
      disseminator.start();
      await book.load();
    },
  };
};
