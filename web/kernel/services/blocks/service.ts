// The blocks service stores content-addressed objects. An object is cut into segments, and each
// segment is erasure-coded into slices on several stores, any k of which restore it. This file has
// the lifecycle and publishes the usage.
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { storeReadMsMax } from '../../../protocol/limits.ts';
import { abuseContract } from '../../../protocol/contracts/abuse.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { Denied } from '../../../protocol/operator/deny-list.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceFactory } from '../../../platform/service.ts';
import { createBlocksComponents, type BlocksState } from './create-components.ts';
import { createBundleHandlers } from './handlers/bundles.ts';
import { createStoreHandlers } from './handlers/local-store.ts';
import { createObjectHandlers } from './handlers/objects.ts';
import { createRetentionHandlers } from './handlers/retention.ts';
import { createRemoteReadHandlers } from './handlers/remote-reads.ts';
import { createDistributionHandlers, createSeedHandlers } from './handlers/seeding.ts';

const sweepEveryMs = 60_000;
const MiB = 1024 * 1024;

export const blocksService: ServiceFactory<typeof blocksContract> = (context) => {
  const { platform, self, scope } = context;
  const isStoreNode = platform.profileRole === 'store';

  /**
   * Published once, to warn a store node's operator: data that the node refuses may not last long
   * anywhere else.
   */
  let refusal = '';
  let isLoaded = false;
  const state: BlocksState = { donating: false, loaded: Promise.resolve() };

  const publishTimer = new Timer(scope, () => {
    const repairStatus = repair.status();
    const usage = store.usage();
    const committed = store.committed();
    followHistory();
    context.tell(
      resourcesContract.reportActivity,
      { storedBytes: usage.usedBytes, evictableBytes: usage.usedBytes - committed.bytes },
      self.peer,
    );
    context.publish('stored', { usedBytes: usage.usedBytes, objects: usage.objects });
    context.publish('usage', {
      ...usage,
      committed,
      ...(refusal !== '' && { problem: refusal }),
      clockJump: context.expiryClock.pendingJump(),
      durable: own.store() !== null,
      repair: repairStatus,
      forgers: [...members.lastForgers()],
    });
    refusal = '';
  });
  const publishSoon = () => publishTimer.start(250);

  const onOverShare = () => {
    if (!isStoreNode) return;
    refusal =
      'The store has refused data for lack of room: one user may fill at most three quarters of it.';
    publishSoon();
  };

  const components = createBlocksComponents(context, state, publishSoon, onOverShare);
  const {
    own,
    store,
    members,
    uploads,
    holdings,
    admission,
    locations,
    announcer,
    reader,
    bundles,
    repair,
    repairObserver,
    releases,
    retentionSync,
    reclaimer,
  } = components;

  /** A visitor who only looks needs neither the group's holdings nor its past releases. */
  const followHistory = () => {
    if (!isLoaded || !(own.storesData() || store.usage().objects > 0)) return;
    void holdings.follow();
    if (own.store() !== null) retentionSync.replicate();
  };

  const sweep = () => {
    // An empty store reads the clock too, or its first data would seem to come after a jump.
    if (context.expiryClock.pendingJump()) publishSoon();
    void store.sweep();
    releases.sweep();
    if (isLoaded) void reclaimer.sweep();
    admission.sweep();
    reader.sweep();
    components.traffic.sweep();
    bundles.sweep();
    repairObserver.sweep();
    announcer.refresh();
    uploads.abortIdle();
  };

  return {
    contract: blocksContract,
    handlers: {
      ...createObjectHandlers(components),
      ...createBundleHandlers(components),
      ...createStoreHandlers(components),
      ...createRemoteReadHandlers(components),
      ...createRetentionHandlers(components),
      ...createSeedHandlers(components),
      ...createDistributionHandlers(components),
    },

    async start() {
      // Loading the store drops what has expired, which takes the extensions and the time.
      const retention = Promise.all([releases.load(), context.expiryClock.load()]);
      state.loaded = retention.then(() => store.load()).then(() => reclaimer.sweep());
      context.watch(resourcesContract, 'state', ({ donating, limits }) => {
        state.donating = donating;
        // The limit is on what a user lends. A temporary store holds only its owner's data.
        store.limit(platform.storage.durable ? limits.storageMiB * MiB : Number.MAX_SAFE_INTEGER);
        followHistory();
      });
      context.watch(
        abuseContract,
        'denied',
        ({ entries }) => void admission.deny(new Denied(entries), state.loaded),
      );
      locations.watch();
      members.watch(() => {
        if (!isLoaded) return;
        repairObserver.onView(members.members());
        holdings.onView();
        repair.onView();
      });
      scope.every(sweepEveryMs, sweep);
      scope.defer(uploads.clear);
      const begin = () => {
        if (scope.isClosed) return;
        isLoaded = true;
        repairObserver.onView(members.members());
        holdings.start();
        repair.start();
        announcer.start();
        retentionSync.start();
        followHistory();
        publishSoon();
      };
      const begun = state.loaded.then(begin);
      begun.catch((error: unknown) =>
        platform.report('bug', 'The store could not be read.', error),
      );
      await waitAtMost(scope, storeReadMsMax, begun);
    },
  };
};
