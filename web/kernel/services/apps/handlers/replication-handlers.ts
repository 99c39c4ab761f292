// Handles the requests that keep an app's replicas consistent: Raft messages, certificates, state
// comparisons, forks and snapshots.
import type { ObjectId, PeerId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import type { AppId } from '../../../../protocol/app-schemas.ts';
import type { appsContract } from '../../../../protocol/contracts/apps.ts';
import type { Call, Handlers } from '../../../../platform/service.ts';
import type { Keeper, KeeperDeps } from '../keeper/keeper.ts';
import type { KeeperManager } from '../keeper/keeper-manager.ts';
import { isCertified, appMembersOf, type RegisteredApp } from '../registry/registered-app.ts';
import type { AppOwner } from '../client/app-owner.ts';
import { keeperForOwner, verifyCalls } from './guards.ts';

export interface AppReplicationHandlerDeps extends Pick<
  KeeperDeps,
  'context' | 'registry' | 'forks'
> {
  readonly keepers: KeeperManager;
  readonly owner: AppOwner;
  /** Resolves once the stored apps and logs are loaded. */
  loaded(): Promise<unknown>;
  dropState(app: RegisteredApp, state: ObjectId, source: PeerId): Promise<void>;
}

type ReplicationOperation =
  | 'getCertificate'
  | 'storeCertificate'
  | 'reportReplica'
  | 'listReplicas'
  | 'awaitReplica'
  | 'getStateHash'
  | 'resetReplica'
  | 'sendRaftMessage'
  | 'getLogStatus'
  | 'getLineage'
  | 'reportFork'
  | 'deleteState';

export function createAppReplicationHandlers(
  deps: AppReplicationHandlerDeps,
): Pick<Handlers<typeof appsContract>, ReplicationOperation> {
  const { context, registry, forks, keepers, owner, loaded, dropState } = deps;
  const { self } = context;
  const { signer } = context.platform;
  const { running } = keepers;

  /** @throws FaultError unless the sender leads an app that this tab keeps */
  const keeperForPrimary = (id: AppId, { from }: Call): Keeper => {
    const keeper = running.get(id);
    if (keeper?.primary !== from)
      throw new FaultError('refused', 'Only the primary of the app can make this request.');
    return keeper;
  };

  return {
    getCertificate: async ({ app }) => {
      await loaded();
      const certificate = registry.certificates.own(registry.requireLive(app));
      if (certificate === undefined)
        throw new FaultError('not-found', 'This tab has never been a keeper of the app.');
      return certificate;
    },
    storeCertificate: async ({ app, certificate }) => {
      if (!keepers.expects(app))
        throw new FaultError('refused', 'This tab is not a keeper of the app.');
      await registry.certificates.accept(registry.requireLive(app), certificate);
      registry.persist(app);
      return {};
    },
    reportReplica: ({ app, condition }, { from }) => {
      running.get(app)?.onCondition(from, condition);
      return {};
    },
    listReplicas: async ({ app }) => ({ copies: await owner.replicaHashes(app) }),
    awaitReplica: async ({ app, from }, call) => {
      const copy = await keeperForOwner(running, app, call)?.replica.stateHash(from, true);
      if (copy === undefined)
        throw new FaultError('not-found', 'The app is not running in this tab.');
      return { peer: self.peer, ...copy };
    },
    getStateHash: async ({ app, index }, call) => {
      const copy = await keeperForPrimary(app, call).replica.stateHash(index, false);
      if (copy?.index !== index)
        throw new FaultError('not-found', 'This replica is not at the requested log index.');
      return { hash: copy.hash };
    },
    resetReplica: ({ app, index }, call) => {
      keeperForPrimary(app, call).replica.markDiverged(index);
      return {};
    },
    getLineage: ({ app, history }) => forks.get(app, history),
    reportFork: async ({ app: id, lastCall }, { from }) => {
      const keeper = running.get(id);
      if (
        keeper !== undefined &&
        (!isCertified(keeper.app) || (await registry.certificates.verify(keeper.app, from)))
      )
        forks.compare(id, keeper.label.history, lastCall);
      return {};
    },
    deleteState: ({ app, state }, { from }) => {
      const known = registry.get(app);
      if (known?.standing?.primary === from) void dropState(known, state, from);
      return {};
    },
    sendRaftMessage: async ({ app: id, history, message, sender, recipient }, { from }) => {
      if (!keepers.expects(id)) return {};
      if (message.t === 'append-entries')
        await Promise.all(
          message.entries.flatMap(({ body }) =>
            body?.kind === 'calls' ? [verifyCalls(signer, id, body.calls)] : [],
          ),
        );
      const app = registry.get(id);
      if (app?.signed.history.number !== history) return {};
      if (
        message.t === 'append-entries' &&
        recipient === undefined &&
        appMembersOf(app).includes(from)
      )
        keepers.join(app, true);
      running.get(id)?.receive(from, message, sender, recipient);
      return {};
    },
    getLogStatus: async ({ app: id, member, history }, { from }) => {
      await loaded();
      if (member !== undefined) running.get(id)?.onMemberAddress(from, member);
      const app = registry.get(id);
      return {
        log: keepers.status(id, history),
        legacy: app !== undefined && registry.legacy.includes(app),
      };
    },
  };
}
