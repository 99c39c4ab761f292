// The apps service: long-lived programs, replicated across several donors with Raft. A tab can have
// any of three roles for each app:
//
//   owner    signs the app, recruits its first members and changes it (client/app-owner.ts)
//   keeper   is a Raft member (keeper/, raft/) and applies the log to a running instance (replica/)
//   caller   sends calls (client/caller.ts) to the primary that the registry names (registry/)
//
// An app is its log. Snapshots are objects, of which each member stores a full copy. An upgrade or
// a revoked credential is a log entry with a newly signed manifest, so all members switch between
// the same two calls.
import type { ObjectId, PeerId } from '../../../lib/ids.ts';
import { pacedEvery, reportWork } from '../../pace.ts';
import { abuseContract } from '../../../protocol/contracts/abuse.ts';
import { appsContract } from '../../../protocol/contracts/apps.ts';
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { groupsContract } from '../../../protocol/contracts/groups.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { resourcesContract, type ResourceState } from '../../../protocol/contracts/resources.ts';
import { LoadTimeouts } from '../../../protocol/sandbox/load-timeouts.ts';
import type { ServiceFactory } from '../../../platform/service.ts';
import { findStoreNodes } from '../../../platform/requests/find-store-nodes.ts';
import { AppMemory } from './instance/app-memory.ts';
import { CoreLeases } from './instance/core-leases.ts';
import { ForkTracker } from './keeper/fork-tracker.ts';
import { createAppClientHandlers } from './handlers/client-handlers.ts';
import { createAppReplicationHandlers } from './handlers/replication-handlers.ts';
import type { KeeperDeps } from './keeper/keeper.ts';
import { KeeperManager } from './keeper/keeper-manager.ts';
import {
  appMembersOf,
  hasAppEnded,
  replacedState,
  type RegisteredApp,
} from './registry/registered-app.ts';
import { AppObjects } from './instance/app-object-store.ts';
import { OperatorRules } from './registry/operator-rules.ts';
import { AppOwner } from './client/app-owner.ts';
import { PrimaryRouter } from './client/primary-router.ts';
import { AppRegistry } from './registry/app-registry.ts';

const tickEveryMs = 500;
const findOwnEveryMs = 30_000;
const findStoresEveryMs = 15_000;

export const appsService: ServiceFactory<typeof appsContract> = (context) => {
  const { self, platform, scope } = context;
  const { clock } = platform;
  const stores = { peers: [] as readonly PeerId[], searchAt: -Infinity };
  let resources: ResourceState | undefined;
  let findOwnAt = -Infinity;
  let loaded: Promise<unknown> = Promise.resolve();

  const rules = new OperatorRules();
  const denialReason = (app: RegisteredApp) => rules.runRefusal(app);

  const unavailability: KeeperDeps['unavailability'] = (app) => {
    const {
      id,
      manifest: { owner },
    } = app;
    if (platform.profileRole === 'store') return 'store';
    if (resources === undefined) return 'busy';
    const { donating, finishing, workersAllowed, anyway, limits } = resources;
    // A busy keeper would still be sent every call, so one that is out of traffic leaves.
    const isWelcome =
      owner === self.identity ||
      (!context.traffic.isExhausted &&
        !limits.never.includes(owner) &&
        (limits.jobs === 'all' || limits.follow.includes(owner)));
    if (!donating || finishing || !isWelcome || limits.never.includes(id)) return 'leaving';
    return workersAllowed === 0 || anyway?.alone === true || denialReason(app) !== undefined
      ? 'busy'
      : undefined;
  };

  const cores = new CoreLeases(context);
  const memory = new AppMemory(context);
  const objects = new AppObjects(context);
  const forks = new ForkTracker(context);
  const onAppUpdated = (app: RegisteredApp, before: RegisteredApp | undefined) => {
    const { history } = app.signed;
    if (history.number !== before?.signed.history.number) {
      // The owner may be in another group, and reach only the members.
      if (runningKeepers.has(app.id)) registry.gossip(app);
      // No date would delete the last state of an app that has ended.
      const last = hasAppEnded(app) && (before?.standing?.state ?? before?.signed.history.state);
      if (last && runningKeepers.has(app.id)) void objects.dropWhole(app.id, last);
      else if (last) objects.drop(app.id, last);
      if (before !== undefined) keepers.tick();
      if (history.members.includes(self.peer)) keepers.join(app, false);
    } else {
      const replaced = replacedState(before.standing, app.standing);
      if (replaced !== null) void dropState(app, replaced, app.source);
    }
    // Members in other groups count as gone until they have been polled.
    const hasNewMembers =
      app.standing !== null && appMembersOf(app).join() !== (before && appMembersOf(before).join());
    if (hasNewMembers && registry.isAlive(app.standing.primary) && registry.lacksMajority(app))
      void registry.refresh(app);
    publish();
  };
  const registry: AppRegistry = new AppRegistry(
    context,
    onAppUpdated,
    () => publish(),
    (id) => runningKeepers.get(id)?.primary,
  );
  const primaries = new PrimaryRouter(scope, registry);
  const owner = new AppOwner(context, registry, primaries, (app) => rules.hostingRefusal(app));

  const publish = () => {
    primaries.notifyChanged();
    reportWork(context, { kind: 'apps', pending: !registry.all.every(hasAppEnded) });
    context.publish('apps', {
      apps: registry.all.map((app) => ({
        id: app.id,
        manifest: app.manifest,
        history: app.signed.history,
        standing: app.standing,
        here: runningKeepers.has(app.id),
        answered: runningKeepers.get(app.id)?.replica.callsServed ?? 0,
        problem: rules.callRefusal(app) ?? registry.errorOf(app),
        warning: app.standing?.warning ?? '',
      })),
    });
  };

  const tick = () => {
    if (registry.evictExpired()) publish();
    if (clock.now() >= findOwnAt) {
      findOwnAt = clock.now() + findOwnEveryMs;
      void registry.findOwn();
    }
    const { awaited } = primaries;
    for (const app of registry.all) if (awaited.has(app.id)) void registry.refresh(app);
    keepers.tick();
  };

  /** The result of the last search. Only a tab that leads an app triggers searches. */
  const storeNodes = () => {
    if (clock.now() >= stores.searchAt) {
      stores.searchAt = clock.now() + findStoresEveryMs;
      void findStoreNodes(context).then((found) => (stores.peers = found.map(({ peer }) => peer)));
    }
    return stores.peers;
  };
  const keepers: KeeperManager = new KeeperManager(
    {
      context,
      platform,
      registry,
      objects,
      forks,
      cores,
      memory,
      loadTimeouts: new LoadTimeouts(),
      denialReason,
      unavailability,
      storeNodes,
    },
    rules,
    publish,
  );
  const runningKeepers = keepers.running;

  /**
   * A store with a log drops a snapshot only at the request of its own leader. Snapshots that an
   * earlier history needs are retained.
   */
  const dropState = async (
    { id, signed }: RegisteredApp,
    state: ObjectId,
    source: PeerId | undefined,
  ) => {
    if (
      keepers.hasCurrentLog(id) &&
      (source === undefined || source !== runningKeepers.get(id)?.primary)
    )
      return;
    if (!(await objects.isPartOf(state, [signed.history.state, ...keepers.fencedSnapshots(id)])))
      objects.drop(id, state);
  };

  const shared = { context, registry, keepers, owner, loaded: () => loaded };

  return {
    contract: appsContract,
    handlers: {
      ...createAppClientHandlers({ ...shared, primaries, rules, unavailability, denialReason }),
      ...createAppReplicationHandlers({ ...shared, forks, dropState }),
    },
    start: () => {
      scope.defer(() => keepers.close());
      context.watch(membershipContract, 'view', ({ members }) => {
        if (registry.setGroupMembers(members) && registry.all.length > 0) publish();
      });
      context.watch(groupsContract, 'view', ({ neighbours }) => {
        registry.neighbourMembers = neighbours
          .filter(({ up }) => up)
          .map(({ members }) => members.map(({ peer }) => peer));
      });
      context.watch(abuseContract, 'denied', (state) => {
        rules.update(state);
        publish();
      });
      context.watch(executorContract, 'running', ({ running }) => cores.setRuns(running));
      context.watch(resourcesContract, 'state', (state) => {
        resources = state;
        memory.limit(state.limits.memoryMiB);
        cores.limit(state.workersAllowed, state.limits.shareOfTime);
        if (runningKeepers.size > 0) tick();
      });
      findOwnAt = clock.now() + findOwnEveryMs;
      loaded = Promise.all([keepers.open(), registry.load()]);
      void loaded.then(() => {
        keepers.tick();
        return registry.findOwn();
      });
      pacedEvery(context, tickEveryMs, tick);
      tick();
      publish();
    },
  };
};
