// Handles requests from an app's owner and callers, and lookups in the registry.
import { FaultError } from '../../../../lib/outcome.ts';
import { passStatement, type AppId } from '../../../../protocol/app-schemas.ts';
import { appsContract } from '../../../../protocol/contracts/apps.ts';
import { membershipContract } from '../../../../protocol/contracts/membership.ts';
import { WithBuffers, type Handlers } from '../../../../platform/service.ts';
import { AppCaller } from '../client/caller.ts';
import type { KeeperDeps } from '../keeper/keeper.ts';
import type { KeeperManager } from '../keeper/keeper-manager.ts';
import { hasAppEnded, verifyApp, applyRevision, toWireApp } from '../registry/registered-app.ts';
import type { OperatorRules } from '../registry/operator-rules.ts';
import type { AppOwner } from '../client/app-owner.ts';
import { type PrimaryRouter, type PrimaryRedirect } from '../client/primary-router.ts';
import { keeperForOwner, verifyCalls } from './guards.ts';

export interface AppClientHandlerDeps extends Pick<
  KeeperDeps,
  'context' | 'registry' | 'unavailability' | 'denialReason'
> {
  readonly keepers: KeeperManager;
  readonly owner: AppOwner;
  readonly primaries: PrimaryRouter;
  readonly rules: OperatorRules;
  /** Resolves once the stored apps and logs are loaded. */
  loaded(): Promise<unknown>;
}

type ClientOperation =
  | 'createApp'
  | 'deleteApp'
  | 'restartApp'
  | 'recruitKeeper'
  | 'announceApp'
  | 'getAnnouncement'
  | 'findManifest'
  | 'findOwnApps'
  | 'listCallerApps'
  | 'reviseApp'
  | 'proposeRevision'
  | 'moveApp'
  | 'stepDown'
  | 'transferLeadership'
  | 'callApp'
  | 'submitCalls'
  | 'getUsage'
  | 'getUsageAtPrimary';

const noBytes = new Uint8Array(0);

export function createAppClientHandlers(
  deps: AppClientHandlerDeps,
): Pick<Handlers<typeof appsContract>, ClientOperation> {
  const {
    context,
    registry,
    keepers,
    owner,
    primaries,
    rules,
    unavailability,
    denialReason,
    loaded,
  } = deps;
  const { self, platform } = context;
  const { signer } = platform;
  const { running } = keepers;
  const callers = new Map<AppId, AppCaller>();

  /** @throws FaultError if retrying is pointless */
  const redirect = (id: AppId): PrimaryRedirect => {
    const keeper = running.get(id);
    if (keeper?.isBrokenEverywhere) throw new FaultError('refused', keeper.error);
    const primary = keeper?.primary ?? registry.get(id)?.standing?.primary ?? null;
    return {
      primary: primary === self.peer ? null : primary,
      why: keeper === undefined ? '' : (denialReason(keeper.app) ?? keeper.error),
    };
  };

  const callRefusal = (id: AppId) => {
    const known = registry.get(id);
    return known && rules.callRefusal(known);
  };

  return {
    createApp: async ({ manifest }) => ({
      app: (await owner.host({ ...manifest, owner: self.identity })).id,
    }),
    deleteApp: ({ app }) => owner.end(app).then(() => ({})),
    restartApp: ({ app, ...options }) => owner.restart(app, options).then(() => ({})),
    recruitKeeper: async (received) => {
      const app = await verifyApp(platform, { ...received, standing: null });
      await loaded();
      const isWelcome =
        (unavailability(app) ?? 'store') === 'store' &&
        denialReason(app) === undefined &&
        app.manifest.network === self.network;
      return { keeps: isWelcome && (await keepers.reserve(app)) };
    },
    announceApp: (received, call) => registry.onGossip(received, call).then(() => ({})),
    getAnnouncement: ({ app }) => toWireApp(registry.get(app) ?? registry.requireLive(app)),
    findManifest: async ({ app }) => {
      const known = registry.get(app);
      await (known === undefined ? registry.find(app) : registry.refresh(known));
      return { manifest: registry.requireLive(app).manifest };
    },
    findOwnApps: async () => {
      await context.ask(membershipContract.awaitContacts, {});
      await registry.findOwn(
        registry.groupMembers.filter(({ status }) => status === 'alive').map(({ peer }) => peer),
      );
      return {};
    },
    listCallerApps: (_, { identity }) => ({
      apps: registry.all
        .filter((app) => app.manifest.owner === identity && !hasAppEnded(app))
        .map(({ id }) => id),
    }),
    reviseApp: async ({ app, change }) => ({ manifest: await owner.change(app, change) }),
    proposeRevision: async ({ app, revision }, call) => {
      const keeper = keeperForOwner(running, app, call);
      if (keeper?.replica.raft.isLeader !== true) return { done: false, ...redirect(app) };
      const next = await applyRevision(platform, keeper.app, revision);
      const done = await keeper.replica.revise(revision);
      if (done instanceof FaultError) throw done;
      if (done) registry.gossip(registry.merge({ ...next, standing: null }));
      return { done: done === true, ...redirect(app) };
    },
    moveApp: async ({ app, to }) => ({ to: await owner.move(app, to) }),
    stepDown: ({ app }) => {
      running.get(app)?.stepDown();
      return {};
    },
    transferLeadership: ({ app, to }, call) => {
      const keeper = keeperForOwner(running, app, call);
      const leads = keeper?.replica.raft.isLeader === true;
      if (leads && to !== self.peer) keeper.moveTo(to);
      return { done: leads && to === self.peer, ...redirect(app) };
    },
    callApp: async ({ app, call, pass }, { buffers }) => {
      const denial = callRefusal(app);
      if (denial !== undefined) throw new FaultError('refused', denial);
      const caller = callers.get(app) ?? new AppCaller(app, context, registry, primaries);
      callers.set(app, caller);
      const { ok, data } = await caller.call(buffers[call] ?? noBytes, pass);
      return new WithBuffers({ ok, data: 0 }, [data]);
    },
    submitCalls: async ({ app, calls, pass }, { from }) => {
      if (calls.caller !== from)
        throw new FaultError('refused', 'The calls belong to a different tab.');
      await verifyCalls(signer, app, calls);
      if (
        pass !== undefined &&
        !(await signer.verify(pass.key, passStatement(app, calls.identity), pass.signature))
      )
        throw new FaultError(
          'refused',
          'The proof of the app credential was made for a different identity.',
        );
      // Not a refusal, which would promise that no earlier attempt of these calls was applied.
      const reason = callRefusal(app);
      if (reason !== undefined) return { answers: null, primary: null, why: reason };
      const answers = await running.get(app)?.replica.submit(calls, pass?.key);
      if (answers instanceof FaultError) throw answers;
      if (answers === undefined) return { answers: null, ...redirect(app) };
      const body = {
        answers: answers.map(({ ok }, data) => ({ ok, data })),
        primary: self.peer,
        why: '',
      };
      return new WithBuffers(
        body,
        answers.map(({ data }) => data),
      );
    },
    getUsage: async ({ app }) => {
      await registry.find(app);
      registry.requireLive(app);
      const { body } = await primaries.request(
        app,
        (peer) => context.ask(appsContract.getUsageAtPrimary, { app }, { peer }),
        ({ lines }) => lines !== null,
      );
      return { lines: body.lines! };
    },
    getUsageAtPrimary: async ({ app }) => {
      const replica = running.get(app)?.replica;
      return replica?.raft.hasCommittedInTerm
        ? { lines: await replica.usage(), primary: self.peer, why: '' }
        : { lines: null, ...redirect(app) };
    },
  };
}
