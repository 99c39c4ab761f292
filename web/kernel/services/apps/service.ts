// Programs that several people keep alive. A tab can be in any of three roles for each app:
//
//   owner.ts    signs the app, names its first members, changes it
//   keeper.ts   is a member: replica.ts applies the replicated log (raft.ts) to a running instance (instance.ts)
//   caller.ts   sends calls to whoever leads, as registry.ts has heard
import type { ObjectId, PeerId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { lengthOf } from '../../lib/pieces.ts';
import type { Cancel } from '../../platform.ts';
import { callsStatement, passStatement, type AppId, type Calls } from '../../protocol/app.ts';
import { abuseContract } from '../../protocol/contracts/abuse.ts';
import { appsContract } from '../../protocol/contracts/apps.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { resourcesContract, type ResourceState } from '../../protocol/contracts/resources.ts';
import { WithBuffers, type Call, type ServiceFactory } from '../../service.ts';
import { findStoreNodes } from '../../store-nodes.ts';
import { batchBytesMax, Caller } from './caller.ts';
import { Cores } from './cores.ts';
import { Forks } from './forks.ts';
import type { Keeper, KeeperNeeds } from './keeper.ts';
import { Keepers } from './keepers.ts';
import { hasEnded, isCertified, membersOf, opened, replacedState, revised, toldOf, warningOf, type KnownApp } from './known.ts';
import { AppObjects } from './objects.ts';
import { OperatorRules } from './operator-rules.ts';
import { Owner } from './owner.ts';
import { olderMember, Primaries, type Redirect } from './primaries.ts';
import { noMajority, Registry } from './registry.ts';

const lookEveryMs = 500;
const findOwnEveryMs = 30_000;
const findStoresEveryMs = 15_000;
const nothing = new Uint8Array(0);

export const appsService: ServiceFactory<typeof appsContract> = (context) => {
  const { self, platform } = context;
  const { clock, signer } = platform;
  const callers = new Map<AppId, Caller>();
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
    // Members in other groups count as gone until they have been asked.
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

  /** As of the last search, which only a tab that leads an app asks for. */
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

  /** A store with a log gives up a snapshot only on the word of the leader that it follows. What an earlier history needs stays. */
  const dropState = async ({ id, signed }: KnownApp, state: ObjectId, source: PeerId | undefined) => {
    if (keepers.hasCurrentLog(id) && (source === undefined || source !== kept.get(id)?.primary)) return;
    if (!(await objects.isPartOf(state, [signed.history.state, ...keepers.fencedSnapshots(id)]))) objects.drop(id, state);
  };

  /** @throws FaultError unless the caller leads an app that this tab keeps */
  const keptForPrimary = (id: AppId, { from }: Call): Keeper => {
    const keeper = kept.get(id);
    if (keeper?.primary !== from) throw new FaultError('refused', 'Only the primary of an app may do that.');
    return keeper;
  };

  /** @throws FaultError where asking again is of no use */
  const redirect = (id: AppId): Redirect => {
    const keeper = kept.get(id);
    if (keeper?.isHopeless) throw new FaultError('refused', keeper.problem);
    const primary = keeper?.primary ?? registry.get(id)?.standing?.primary ?? null;
    return { primary: primary === self.peer ? null : primary, why: keeper === undefined ? '' : (whyDenied(keeper.app) ?? keeper.problem) };
  };

  const keptForOwner = (id: AppId, { identity }: Call): Keeper | undefined => {
    const keeper = kept.get(id);
    if (keeper !== undefined && keeper.app.manifest.owner !== identity)
      throw new FaultError('refused', 'Only the owner of an app may do that.');
    return keeper;
  };

  const whyNotCalled = (id: AppId) => {
    const known = registry.get(id);
    return known && rules.whyNotCalled(known);
  };

  const checkCalls = async (app: AppId, calls: Calls) => {
    if (lengthOf(calls.calls) > batchBytesMax) throw new FaultError('too-large', 'Those calls are too large to go together.');
    if (
      !calls.caller.startsWith(calls.identity.slice(0, 32)) ||
      !(await signer.verify(calls.identity, callsStatement(app, calls), calls.signature))
    )
      throw new FaultError('refused', 'The caller has not signed that.');
  };

  return {
    contract: appsContract,
    handlers: {
      apps: {
        create: async ({ manifest }) => ({ app: (await owner.host({ ...manifest, owner: self.identity })).id }),
        delete: ({ app }) => owner.end(app).then(() => ({})),
        replace: ({ app, ...options }) => owner.restart(app, options).then(() => ({})),
        query: async (told) => {
          const app = await opened(platform, { ...told, standing: null });
          await loaded;
          const isWelcome =
            (hindrance(app) ?? 'store') === 'store' && whyDenied(app) === undefined && app.manifest.network === self.network;
          return { keeps: isWelcome && (await keepers.promise(app.id)) };
        },
        update: (told, call) => registry.hear(told, call).then(() => ({})),
        get: ({ app }) => toldOf(registry.get(app) ?? registry.living(app)),
        lookup: async ({ app }) => {
          const known = registry.get(app);
          await (known === undefined ? registry.find(app) : registry.refresh(known));
          return { manifest: registry.living(app).manifest };
        },
      },
      certificates: {
        get: async ({ app }) => {
          await loaded;
          const certificate = registry.certificates.own(registry.living(app));
          if (certificate === undefined) throw new FaultError('not-found', 'This tab has never kept that app.');
          return certificate;
        },
        update: async ({ app, certificate }) => {
          if (!keepers.expects(app)) throw new FaultError('refused', 'This tab does not keep that app.');
          await registry.certificates.accept(registry.living(app), certificate);
          registry.remember(app);
          return {};
        },
      },
      owned: {
        lookup: async () => {
          await context.ask(membershipContract, 'members', 'lookup', {});
          await registry.findOwn(registry.people.filter(({ status }) => status === 'alive').map(({ peer }) => peer));
          return {};
        },
        query: (_, { identity }) => ({
          apps: registry.all.filter((app) => app.manifest.owner === identity && !hasEnded(app)).map(({ id }) => id),
        }),
      },
      revisions: {
        create: async ({ app, change }) => ({ manifest: await owner.change(app, change) }),
        submit: async ({ app, revision }, call) => {
          const keeper = keptForOwner(app, call);
          if (keeper?.replica.raft.leads !== true) return { done: false, ...redirect(app) };
          if (keeper.hasOlderMember) return { done: false, primary: null, why: olderMember };
          const next = await revised(platform, keeper.app, revision);
          const done = await keeper.replica.revise(revision);
          if (done instanceof FaultError) throw done;
          if (done) registry.tell(registry.learn({ ...next, standing: null }));
          return { done: done === true, ...redirect(app) };
        },
      },
      moves: {
        create: async ({ app, to }) => ({ to: await owner.move(app, to) }),
        submit: ({ app, to }, call) => {
          const keeper = keptForOwner(app, call);
          const leads = keeper?.replica.raft.leads === true;
          if (leads && to !== self.peer) keeper.moveTo(to);
          return { done: leads && to === self.peer, ...redirect(app) };
        },
      },
      copies: {
        update: ({ app, condition }, { from }) => {
          kept.get(app)?.hear(from, condition);
          return {};
        },
        query: async ({ app }) => ({ copies: await owner.copies(app) }),
        get: async ({ app, from }, call) => {
          const copy = await keptForOwner(app, call)?.replica.stateHash(from, true);
          if (copy === undefined) throw new FaultError('not-found', 'The app does not run here now.');
          return { peer: self.peer, ...copy };
        },
        lookup: async ({ app, index }, call) => {
          const copy = await keptForPrimary(app, call).replica.stateHash(index, false);
          if (copy?.index !== index) throw new FaultError('not-found', 'The app is not at that entry here.');
          return { hash: copy.hash };
        },
        replace: ({ app, index }, call) => {
          keptForPrimary(app, call).replica.markDiverged(index);
          return {};
        },
      },
      forks: {
        get: ({ app, history }) => forks.get(app, history),
        update: async ({ app: id, lastCall }, { from }) => {
          const keeper = kept.get(id);
          if (keeper !== undefined && (!isCertified(keeper.app) || (await registry.certificates.verify(keeper.app, from))))
            forks.compare(id, keeper.label.history, lastCall);
          return {};
        },
      },
      states: {
        delete: ({ app, state }, { from }) => {
          const known = registry.get(app);
          if (known?.standing?.primary === from) void dropState(known, state, from);
          return {};
        },
      },
      calls: {
        create: async ({ app, call, pass }, { buffers }) => {
          const denial = whyNotCalled(app);
          if (denial !== undefined) throw new FaultError('refused', denial);
          const caller = callers.get(app) ?? new Caller(app, context, registry, primaries);
          callers.set(app, caller);
          const { ok, data } = await caller.call(buffers[call] ?? nothing, pass);
          return new WithBuffers({ ok, data: 0 }, [data]);
        },
        submit: async ({ app, calls, pass }, { from }) => {
          if (calls.caller !== from) throw new FaultError('refused', 'Those are the calls of another tab.');
          await checkCalls(app, calls);
          if (pass !== undefined && !(await signer.verify(pass.key, passStatement(app, calls.identity), pass.signature)))
            throw new FaultError('refused', 'That pass was made for somebody else.');
          // Not a refusal, which would promise that no earlier attempt of these calls was applied.
          const why = whyNotCalled(app);
          if (why !== undefined) return { answers: null, primary: null, why };
          const answers = await kept.get(app)?.replica.submit(calls, pass?.key);
          if (answers instanceof FaultError) throw answers;
          if (answers === undefined) return { answers: null, ...redirect(app) };
          const body = { answers: answers.map(({ ok }, data) => ({ ok, data })), primary: self.peer, why: '' };
          return new WithBuffers(
            body,
            answers.map(({ data }) => data),
          );
        },
      },
      usage: {
        get: async ({ app }) => {
          await registry.find(app);
          if (registry.living(app).manifest.v === 1) return { lines: [] };
          const { body } = await primaries.ask(
            app,
            (peer) => context.ask(appsContract, 'usage', 'query', { app }, { peer }),
            ({ lines }) => lines !== null,
          );
          return { lines: body.lines! };
        },
        query: async ({ app }) => {
          const replica = kept.get(app)?.replica;
          return replica?.raft.isSettled
            ? { lines: await replica.usage(), primary: self.peer, why: '' }
            : { lines: null, ...redirect(app) };
        },
      },
      log: {
        update: async ({ app: id, history, message, sender, recipient }, { from }) => {
          if (!keepers.expects(id)) return {};
          if (message.t === 'append')
            await Promise.all(message.entries.flatMap(({ body }) => (body?.kind === 'calls' ? [checkCalls(id, body.calls)] : [])));
          const app = registry.get(id);
          if (app?.signed.history.number !== history) return {};
          if (message.t === 'append' && recipient === undefined && membersOf(app).includes(from)) keepers.join(app, true);
          kept.get(id)?.receive(from, message, sender, recipient);
          return {};
        },
        query: async ({ app: id, member, history }, { from }) => {
          await loaded;
          if (member !== undefined) kept.get(id)?.greet(from, member);
          const app = registry.get(id);
          return { log: keepers.status(id, history), legacy: app !== undefined && registry.legacy.includes(app) };
        },
      },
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
