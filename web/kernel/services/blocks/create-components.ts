// Creates the components of the blocks service and wires them together.
import type { IdentityId, ObjectId } from '../../../lib/ids.ts';
import type { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { Handlers, ServiceContext } from '../../../platform/service.ts';
import { RemoteGroupReader } from './read/remote-group-reader.ts';
import { createAdmission } from './store/admission.ts';
import { Blocklist } from './store/blocklist.ts';
import { TrackerAnnouncer } from './tracker/tracker-announcer.ts';
import { ShardBundleCache } from './read/bundle-cache.ts';
import { ObjectCopier } from './repair/object-copier.ts';
import { ObjectReader } from './read/object-reader.ts';
import {
  copiesOf,
  objectHealthOf,
  distinctHoldersOf,
  lossEstimate,
} from './holdings/object-health.ts';
import { HoldingsSync } from './holdings/holdings-sync.ts';
import { ObjectLocator } from './tracker/object-locator.ts';
import { MemberView } from './member-view.ts';
import { SlicePlacer } from './write/slice-placer.ts';
import { nMaxOf } from './coding/redundancy-policy.ts';
import { InventoryTaker } from './retention/inventory.ts';
import { Reclaimer } from './retention/reclaimer.ts';
import { RetentionStore } from './retention/retention-store.ts';
import { RetentionSync } from './retention/retention-sync.ts';
import { RepairObserver } from './repair/repair-observer.ts';
import { RepairScheduler } from './repair/repair-scheduler.ts';
import { ScatteredSliceReader } from './read/scattered-slice-reader.ts';
import { Seeder } from './repair/seeder.ts';
import { SliceStore } from './store/slice-store.ts';
import { createEvictionPolicy } from './store/eviction-policy.ts';
import { Swarm } from './read/swarm.ts';
import { TrafficPolicy } from './traffic-policy.ts';
import { createUploads } from './upload-tracker.ts';

/** Updated by the service, and read by its components and handlers. */
export interface BlocksState {
  donating: boolean;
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
  const { platform, self, expiryClock } = context;
  const { clock, storage } = platform;
  // Other peers can address a store only if it is durable and this tab is its leader.
  const ownStore = storage.durable && platform.profileRole !== 'second' ? storage.store : null;
  const isStoreNode = platform.profileRole === 'store';

  const store = new SliceStore(platform, onUsageChanged);
  const members = new MemberView(context, clock, onUsageChanged);
  const own = {
    store: () => ownStore,
    storesData: () => (state.donating || isStoreNode) && ownStore !== null,
  };
  const traffic = new TrafficPolicy(self.identity, context.traffic);
  const placer = new SlicePlacer(platform, context, store, members, own, traffic);
  const repairObserver = new RepairObserver(
    clock,
    (peer) => holdings.objectsOf(peer),
    (repair) => context.publish('repaired', repair),
  );
  const holdings: HoldingsSync = new HoldingsSync(
    platform,
    context,
    store,
    () => members.members(),
    own.store,
    (objects) => repairObserver.onStored(objects),
  );
  const blocklist = new Blocklist(clock, self, store);
  const admission = createAdmission(platform, self, store, blocklist, own, onOverShare);
  const releases: RetentionStore = new RetentionStore(
    platform,
    expiryClock,
    async (added, displaced) => {
      retentionSync.onChanged();
      context.publish('releases', { releases: added });
      await reclaimer.apply(added);
      // Without its retention record, a job would no longer make room.
      for (const release of displaced) await reclaimer.evict(release);
      onUsageChanged();
    },
  );
  const retentionSync = new RetentionSync(context, platform.random, releases, members);
  const reclaimer = new Reclaimer(expiryClock, releases.table, store, blocklist, (subject) =>
    retentionSync.fetch(subject),
  );
  store.releases = reclaimer;
  releases.table.isStoredHere = (release) => reclaimer.objectsOf(release).length > 0;
  const inventory = new InventoryTaker(context, store, members);
  const locations = new ObjectLocator(clock, context);
  const remoteReader = new RemoteGroupReader(platform, context, members, locations, traffic);
  const announcer = new TrackerAnnouncer(clock, context, store, holdings);
  const scattered = new ScatteredSliceReader(platform, context, locations, holdings, traffic);
  const reader = new ObjectReader(
    platform,
    context,
    store,
    members,
    holdings,
    remoteReader,
    scattered,
    traffic,
    (id) => announcer.onPinned(id),
  );
  const swarm = new Swarm(
    platform,
    context,
    store,
    members,
    holdings,
    locations,
    remoteReader,
    reader,
    traffic,
  );
  const bundles = new ShardBundleCache(platform, store, reader, locations);
  const copier = new ObjectCopier(
    platform,
    context,
    reader,
    admission,
    locations,
    members,
    holdings,
    own,
  );
  const onForged = (identity: IdentityId, what: string) =>
    members.recordForger(identity, what, clock.wall());
  const isForeign = (id: ObjectId) =>
    locations.neighbours().length > 0 &&
    holdings.of(id).length === 0 &&
    store.facts(id)?.by !== self.identity;
  const repair = new RepairScheduler(
    platform,
    context,
    store,
    members,
    holdings,
    reader,
    placer,
    own.store,
    onUsageChanged,
    onForged,
    isForeign,
    () => seeder,
  );
  const uploads = createUploads(platform, store, placer, holdings, repair, announcer);
  const seeder: Seeder = new Seeder(
    { platform, bus: context, store, members, placer, rebuilder: repair.rebuilder },
    (id) => currentHealth(id, 1, 1).copies > 0,
    uploads.onPlaced,
  );
  // A store node must outlast all other holders, so their copies never replace its own.
  if (!isStoreNode) store.evictionPolicy = createEvictionPolicy((id) => holdings.of(id), ownStore);

  /** An object's health in this group, according to the announced holdings. */
  const currentHealth = (id: ObjectId, k: number, n: number) => {
    const held = holdings.of(id);
    const health = objectHealthOf(held, k);
    const others = distinctHoldersOf(
      held.filter(
        ({ identity, status }) =>
          (identity !== self.identity || ownStore === null) && status === 'alive',
      ),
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
    blocklist,
    traffic,
    locations,
    remoteReader,
    announcer,
    reader,
    swarm,
    bundles,
    copier,
    repair,
    repairObserver,
    seeder,
    releases,
    retentionSync,
    reclaimer,
    inventory,
    currentHealth,
  };
}
