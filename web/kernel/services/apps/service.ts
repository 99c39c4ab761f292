// The apps service: long-lived programs, replicated across several donors with Raft. A tab can have any of three roles for each app:
//
//   owner    signs the app, recruits its first members and changes it (client/app-owner.ts)
//   keeper   is a Raft member (keeper/, raft/) and applies the log to a running instance (replica/)
//   caller   sends calls (client/caller.ts) to the primary that the registry names (registry/)
import type { ObjectId, PeerId } from '../../lib/ids.ts';
import type { Cancel } from '../../platform.ts';
import { abuseContract } from '../../protocol/contracts/abuse.ts';
import { appsContract } from '../../protocol/contracts/apps.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { resourcesContract, type ResourceState } from '../../protocol/contracts/resources.ts';
import type { ServiceFactory } from '../../service.ts';
import { findStoreNodes } from '../../store-nodes.ts';
import { Cores } from './cores.ts';
import { Forks } from './forks.ts';
import { createAppClientHandlers } from './handlers/client-handlers.ts';
import { createAppReplicationHandlers } from './handlers/replication-handlers.ts';
import type { KeeperNeeds } from './keeper.ts';
import { Keepers } from './keepers.ts';
import { membersOf, replacedState, warningOf, type KnownApp } from './known.ts';
import { AppObjects } from './objects.ts';
import { OperatorRules } from './operator-rules.ts';
import { Owner } from './owner.ts';
import { Primaries } from './primaries.ts';
import { noMajority, Registry } from './registry.ts';

const lookEveryMs = 500;
const findOwnEveryMs = 30_000;
const findStoresEveryMs = 15_000;

export const appsService: ServiceFactory<typeof appsContract> = (context) => {
  const { self, platform } = context;
  const { clock } = platform;
  const stores = { peers: [] as readonly PeerId[], searchAt: -Infinity };
  const cancels: Cancel[] = [];
  let resources: ResourceState | undefined;
  let looking: Cancel | undefined;
  let findOwnAt = -Infinity;
  let loaded: Promise<unknown> = Promise.resolve();

  const rules = new OperatorRules();
  const whyDenied = (app: KnownApp) => rules.whyNotRun(app);

  const hindrance: KeeperNeeds['hindrance'] = (app) => {
    const {
      id,
      manifest: { owner },
    } = app;
    if (platform.profileRole === 'store') return 'store';
    if (resources === undefined) return 'busy';
    const { donating, finishing, workersAllowed, anyway, limits } = resources;
    const isWelcome =
      owner === self.identity || (!limits.never.includes(owner) && (limits.jobs === 'all' || limits.follow.includes(owner)));
    if (!donating || finishing || !isWelcome || limits.never.includes(id)) return 'leaving';
    return workersAllowed === 0 || anyway?.alone === true || whyDenied(app) !== undefined ? 'busy' : undefined;
  };

  const cores = new Cores(context);
  const objects = new AppObjects(context);
  const forks = new Forks(context);
  const onLearned = (app: KnownApp, before: KnownApp | undefined) => {
    const { history } = app.signed;
    if (history.number !== before?.signed.history.number) {
      // The owner may be in another group, and reach only the members.
      if (kept.has(app.id)) registry.tell(app);
      if (before !== undefined) keepers.look();
      if (history.members.includes(self.peer)) keepers.join(app, false);
    } else {
      const replaced = replacedState(before.standing, app.standing);
      if (replaced !== null) void dropState(app, replaced, app.source);
    }
    // Members in other groups count as gone until they have been polled.
    const hasNewMembers = app.standing !== null && membersOf(app).join() !== (before && membersOf(before).join());
    if (hasNewMembers && registry.isAlive(app.standing.primary) && registry.problemOf(app) === noMajority) void registry.refresh(app);
    changed();
  };
  const registry: Registry = new Registry(
    context,
    onLearned,
    () => changed(),
    (id) => kept.get(id)?.primary,
  );
  const primaries = new Primaries(clock, registry);
  const owner = new Owner(context, registry, primaries, (app) => rules.whyNotHosted(app));

  const changed = () => {
    primaries.changed();
    context.publish('apps', {
      apps: registry.all.map((app) => ({
        id: app.id,
        manifest: app.manifest,
        history: app.signed.history,
        standing: app.standing,
        here: kept.has(app.id),
        answered: kept.get(app.id)?.replica.answeredHere ?? 0,
        problem: rules.whyNotCalled(app) ?? registry.problemOf(app),
        warning: warningOf(app),
      })),
    });
  };

  const look = () => {
    looking?.();
    looking = clock.after(lookEveryMs, look);
    if (registry.forgetExpired()) changed();
    if (clock.now() >= findOwnAt) {
      findOwnAt = clock.now() + findOwnEveryMs;
      void registry.findOwn();
    }
    const { awaited } = primaries;
    for (const app of registry.all) if (awaited.has(app.id)) void registry.refresh(app);
    keepers.look();
  };

  /** The result of the last search. Only a tab that leads an app triggers searches. */
  const storeNodes = () => {
    if (clock.now() >= stores.searchAt) {
      stores.searchAt = clock.now() + findStoresEveryMs;
      void findStoreNodes(context).then((found) => (stores.peers = found.map(({ peer }) => peer)));
    }
    return stores.peers;
  };
  const keepers: Keepers = new Keepers(
    { context, platform, registry, objects, forks, cores, whyDenied, hindrance, storeNodes },
    rules,
    changed,
  );
  const kept = keepers.running;

  /** A store with a log drops a snapshot only at the request of its own leader. Snapshots that an earlier history needs are retained. */
  const dropState = async ({ id, signed }: KnownApp, state: ObjectId, source: PeerId | undefined) => {
    if (keepers.hasCurrentLog(id) && (source === undefined || source !== kept.get(id)?.primary)) return;
    if (!(await objects.isPartOf(state, [signed.history.state, ...keepers.fencedSnapshots(id)]))) objects.drop(id, state);
  };

  const shared = { context, registry, keepers, owner, loaded: () => loaded };

  return {
    contract: appsContract,
    handlers: {
      ...createAppClientHandlers({ ...shared, primaries, rules, hindrance, whyDenied }),
      ...createAppReplicationHandlers({ ...shared, forks, dropState }),
    },
    start: () => {
      if (cancels.length > 0) return;
      primaries.running = true;
      cancels.push(
        context.watch(membershipContract, 'view', ({ members }) => {
          if (registry.meet(members) && registry.all.length > 0) changed();
        }),
        context.watch(groupsContract, 'view', ({ neighbours }) => {
          registry.abroad = neighbours.filter(({ up }) => up).map(({ members }) => members.map(({ peer }) => peer));
        }),
        context.watch(abuseContract, 'denied', (state) => {
          rules.update(state);
          changed();
        }),
        context.watch(executorContract, 'running', ({ running }) => cores.setRuns(running)),
        context.watch(resourcesContract, 'state', (state) => {
          resources = state;
          cores.limit(state.workersAllowed, state.limits.shareOfTime);
          if (kept.size > 0) look();
        }),
      );
      findOwnAt = clock.now() + findOwnEveryMs;
      loaded = Promise.all([keepers.open(), registry.load()]);
      void loaded.then(() => {
        keepers.look();
        return registry.findOwn();
      });
      look();
      changed();
    },
    stop: () => {
      primaries.running = false;
      for (const cancel of cancels.splice(0)) cancel();
      looking?.();
      keepers.close();
    },
  };
};
