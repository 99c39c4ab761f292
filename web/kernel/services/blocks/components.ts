// Creates the components of the blocks service and wires them together.
import type { IdentityId, ObjectId } from '../../lib/ids.ts';
import type { blocksContract } from '../../protocol/contracts/blocks.ts';
import type { Handlers, ServiceContext } from '../../service.ts';
import { Abroad } from './abroad.ts';
import { createAdmission } from './admission.ts';
import { Announcer } from './announcer.ts';
import { Bundles } from './bundles.ts';
import { Copier } from './copier.ts';
import { Gather } from './gather.ts';
import { Handover } from './handover.ts';
import { copiesOf, healthOf, heldOf, lossEstimate } from './health.ts';
import { Holdings } from './holdings.ts';
import { Locations } from './locations.ts';
import { Neighbours } from './neighbours.ts';
import { Placer } from './placer.ts';
import { nMaxOf } from './redundancy.ts';
import { Repair } from './repair.ts';
import { Scattered } from './scattered.ts';
import { SliceStore } from './slice-store.ts';
import { spareBy } from './spare.ts';
import { Swarm } from './swarm.ts';
import { createUploads } from './uploads.ts';

/** Updated by the service, and read by its components and handlers. */
export interface BlocksState {
  donating: boolean;
  /** False once a donor's upload allowance is used up. */
  mayUpload: boolean;
  /** Resolves when the store has been read from the database. */
  loaded: Promise<void>;
}

export type BlocksComponents = ReturnType<typeof createBlocksComponents>;
export type BlocksHandlers = Handlers<typeof blocksContract>;

export function createBlocksComponents(
  context: ServiceContext<typeof blocksContract>,
  state: Readonly<BlocksState>,
  onUsageChanged: () => void,
  onOverShare: () => void,
) {
  const { platform, self } = context;
  const { clock, storage } = platform;
  // Other peers can address a store only if it is durable and this tab is its leader.
  const ownStore = storage.durable && platform.profileRole !== 'second' ? storage.store : null;
  const isStoreNode = platform.profileRole === 'store';

  const store = new SliceStore(platform, onUsageChanged);
  const members = new Neighbours(context, clock, onUsageChanged);
  const own = { store: () => ownStore, keeps: () => (state.donating || isStoreNode) && ownStore !== null };
  const placer = new Placer(platform, context, store, members, own);
  const holdings = new Holdings(platform, context, store, () => members.members(), own.store);
  const admission = createAdmission(platform, self, store, own, onOverShare);
  const locations = new Locations(clock, context);
  const remoteReader = new Abroad(platform, context, members, locations);
  const announcer = new Announcer(clock, context, store, holdings);
  const scattered = new Scattered(platform, context, locations, holdings);
  const reader = new Gather(platform, context, store, members, holdings, remoteReader, scattered, (id) => announcer.pinned(id));
  const swarm = new Swarm(platform, context, store, members, holdings, locations, remoteReader, reader);
  const handover = new Handover(context, store, members, holdings, locations, () => state.mayUpload);
  const bundles = new Bundles(platform, store, reader, locations);
  const copier = new Copier(platform, context, reader, admission, locations, members, holdings, own);
  const onForged = (identity: IdentityId, what: string) => members.forged(identity, what, clock.wall());
  const isForeign = (id: ObjectId) =>
    locations.neighbours().length > 0 && holdings.of(id).length === 0 && store.facts(id)?.by !== self.identity;
  const repair = new Repair(platform, context, store, members, holdings, reader, placer, own.store, onUsageChanged, onForged, isForeign);
  const uploads = createUploads(platform, store, placer, holdings, repair, announcer);
  // A store node must outlast all other holders, so their copies never replace its own.
  if (!isStoreNode) store.spare = spareBy((id) => holdings.of(id), ownStore);

  /** An object's health in this group, according to the announced holdings. */
  const currentHealth = (id: ObjectId, k: number, n: number) => {
    const held = holdings.of(id);
    const health = healthOf(held, k);
    const others = heldOf(
      held.filter(({ identity, status }) => (identity !== self.identity || ownStore === null) && status === 'alive'),
      health.k,
    );
    return {
      copies: copiesOf(others, health.k),
      k: health.k,
      n: health.k === k ? n : nMaxOf(health.k),
      held: health.held,
      online: health.online,
      lossEstimate: lossEstimate(health.held, health.k),
    };
  };

  return {
    platform,
    self,
    state,
    own,
    store,
    members,
    placer,
    uploads,
    holdings,
    admission,
    locations,
    remoteReader,
    announcer,
    reader,
    swarm,
    handover,
    bundles,
    copier,
    repair,
    currentHealth,
  };
}
