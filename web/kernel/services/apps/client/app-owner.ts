// The owner's operations on an app: host, change, move, compare replicas, restart and end. All of
// them throw FaultError.
import type { PeerId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import {
  appCallersMax,
  appManifestBytesMax,
  certifiedNoncePrefix,
  revisionStatement,
  successorOf,
  type AppId,
  type AppManifest,
  type History,
  type Revision,
} from '../../../../protocol/app-schemas.ts';
import type { RequestOf } from '../../../../protocol/contract.ts';
import { appsContract, type AppChange } from '../../../../protocol/contracts/apps.ts';
import { membershipContract, type Member } from '../../../../protocol/contracts/membership.ts';
import { trackerContract } from '../../../../protocol/contracts/tracker.ts';
import { keepRequestTimeoutMs } from '../keeper/keeper.ts';
import {
  hasAppEnded,
  appMembersOf,
  verifyApp,
  applyRevision,
  revisionOf,
  signApp,
  toWireApp,
  type RegisteredApp,
} from '../registry/registered-app.ts';
import { initialMemberCandidates } from '../keeper/membership-plan.ts';
import { interruptedMessage, type PrimaryRouter } from './primary-router.ts';
import type { AppsContext, AppRegistry } from '../registry/app-registry.ts';
import { surveyLogs } from './restart-survey.ts';

/** How long the owner searches for a new app's keepers. */
const findMembersMs = 15_000;
const findEveryMs = 500;
const surveyMs = 8_000;
/** The timeout for requests that may have to fetch a program or a state first. */
const slowRequestMs = 120_000;

const noLogMessage =
  'No keeper of this app is online, so a restart would lose its latest calls. Wait for one to return. If all are gone for good, restart from the last snapshot (fromSnapshot).';

const noSnapshotMessage =
  'This tab has never reached a keeper of the app, so it knows of no snapshot. Restart the app from a browser that had Lull open while the app ran.';

export class AppOwner {
  /** Each change builds on the one before. */
  #changing: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly context: AppsContext,
    private readonly registry: AppRegistry,
    private readonly primaries: PrimaryRouter,
    private readonly denialReason: (app: RegisteredApp) => string | undefined,
  ) {}

  host(manifest: AppManifest): Promise<RegisteredApp> {
    const nonce = certifiedNoncePrefix + manifest.nonce.slice(certifiedNoncePrefix.length);
    const history = { number: 1, members: [], state: null };
    return this.#launch(() => this.#sign(encodeManifest({ ...manifest, nonce, v: 2 }), history));
  }

  /**
   * With `fromSnapshot`, restarts even if no log can be reached. With `history`, goes back to a log
   * that a restart has fenced off.
   */
  async restart(
    id: AppId,
    { fromSnapshot, history }: Omit<RequestOf<typeof appsContract.restartApp>, 'app'>,
  ): Promise<void> {
    const { context, registry } = this;
    const { clock } = context.platform;
    await context.ask(membershipContract.awaitContacts, {});
    const current = await this.#requireOwned(id);
    if (history !== undefined && history > current.signed.history.number)
      throw new FaultError(
        'not-found',
        `The app has no history ${history}: its latest is ${current.signed.history.number}.`,
      );
    let survey = await surveyLogs(context, registry, current, history);
    // Tabs that have just opened need a moment to be found, and a majority to elect a leader.
    const isUndecided = () =>
      survey.found === 'nothing' || (survey.found === 'log' && survey.isMajority);
    for (const until = clock.now() + surveyMs; isUndecided() && clock.now() < until;) {
      await this.#pause();
      survey = await surveyLogs(context, registry, current, history);
    }
    const { signed, standing, revision } = registry.requireLive(id);
    const number = signed.history.number + 1;
    if (survey.found === 'leader') return;
    if (survey.found === 'log') {
      const { peer, log } = survey;
      const app = this.#broadcast(
        await this.#sign(
          signed.manifest,
          { number, members: [successorOf(log)], state: log.state },
          revision,
        ),
      );
      for (
        const until = clock.now() + findMembersMs;
        registry.requireLive(id).standing === null;
        await this.#pause()
      ) {
        if (clock.now() > until)
          throw new FaultError(
            'unreachable',
            `The tab with the most recent log stopped responding. Try again with history ${log.history}.`,
          );
        registry.gossip(app, [peer]);
        await registry.pull(id, peer);
      }
      return;
    }
    if (history !== undefined)
      throw new FaultError('unreachable', `No keeper with a log of history ${history} is online.`);
    if (survey.found === 'nothing' && fromSnapshot !== true)
      throw new FaultError(
        'unreachable',
        noLogMessage +
          (survey.earlier === undefined ? '' : ` Or go back to history ${survey.earlier}.`),
      );
    const state = standing?.state ?? signed.history.state;
    if (survey.found === 'nothing' && standing === null && state === null)
      throw new FaultError('unreachable', noSnapshotMessage);
    await this.#launch(() => this.#sign(signed.manifest, { number, members: [], state }, revision));
  }

  async end(id: AppId): Promise<void> {
    const app = await this.#requireOwned(id);
    const { manifest, history } = app.signed;
    if (!hasAppEnded(app))
      this.#broadcast(
        await this.#sign(manifest, { number: history.number + 1, members: [], state: null }),
      );
  }

  change(id: AppId, change: AppChange): Promise<AppManifest> {
    const done = this.#changing.then(async () => {
      const { context } = this;
      const app = await this.#requireOwned(id);
      const manifest = encodeManifest(applyChange(app.manifest, change));
      const revision = {
        manifest,
        signature: await context.platform.signer.sign(revisionStatement(id, manifest)),
      };
      const updated = await applyRevision(context.platform, { ...app, standing: null }, revision);
      const denied = change.code === undefined ? undefined : this.denialReason(updated);
      if (denied !== undefined) throw new FaultError('refused', denied);
      const send = (peer: PeerId) =>
        context.ask(
          appsContract.proposeRevision,
          { app: id, revision },
          { peer, timeoutMs: slowRequestMs },
        );
      await this.primaries.request(id, send, (reply) => reply.done);
      return this.#broadcast(updated).manifest;
    });
    this.#changing = done.catch(() => undefined);
    return done;
  }

  /** Without `target`, tries the donors that do not keep the app yet, then the other members. */
  async move(id: AppId, target: PeerId | null): Promise<PeerId> {
    const app = await this.#requireOwned(id);
    if (target !== null) return this.#moveTo(id, target);
    const members = appMembersOf(app);
    const groupMembers = await this.#groupOf(members[0]);
    const keepers = groupMembers.filter(({ peer }) => members.includes(peer));
    const nonKeepers = groupMembers.filter(
      ({ identity }) => !keepers.some((one) => one.identity === identity),
    );
    const others = initialMemberCandidates(
      [...nonKeepers, ...keepers],
      new Set(members.slice(0, 1)),
    );
    let refusal = new FaultError('unreachable', 'No other donor is available to keep the app.');
    for (const to of others) {
      if ((await this.#findWilling(app, [to], 1)).length === 0) continue;
      try {
        return await this.#moveTo(id, to);
      } catch (error) {
        if (!(error instanceof FaultError) || error.code !== 'refused') throw error;
        refusal = error;
      }
    }
    throw refusal;
  }

  async #moveTo(id: AppId, to: PeerId): Promise<PeerId> {
    const send = (peer: PeerId) =>
      this.context.ask(appsContract.transferLeadership, { app: id, to }, { peer });
    await this.primaries.request(id, send, (reply) => reply.done, slowRequestMs);
    return to;
  }

  /** Queries the primary first. The followers respond once they have reached the same index. */
  async replicaHashes(id: AppId): Promise<{ peer: PeerId; index: number; hash: string }[]> {
    const ask = async (peer: PeerId, from: number) => {
      const reply = await this.context.ask(
        appsContract.awaitReplica,
        { app: id, from },
        { peer, timeoutMs: slowRequestMs / 4 },
      );
      return reply.ok ? [{ ...reply.value.body, peer }] : [];
    };
    const [primary, ...others] = appMembersOf(await this.#requireOwned(id)).filter((peer) =>
      this.registry.isAlive(peer),
    );
    const first = primary === undefined ? [] : await ask(primary, 0);
    return [
      first,
      ...(await Promise.all(others.map((peer) => ask(peer, first[0]?.index ?? 0)))),
    ].flat();
  }

  /** An app moves within the group of its primary, which need not be the owner's. */
  async #groupOf(peer: PeerId | undefined): Promise<readonly Member[]> {
    const { groupMembers } = this.registry;
    if (peer === undefined || groupMembers.some((member) => member.peer === peer))
      return groupMembers;
    const status = await this.context.ask(trackerContract.getGroupStatus, {}, { peer });
    return status.ok ? status.value.body.members : groupMembers;
  }

  async #requireOwned(id: AppId): Promise<RegisteredApp> {
    await this.registry.find(id);
    const app = this.registry.get(id) ?? this.registry.requireLive(id);
    if (app.manifest.owner !== this.context.self.identity)
      throw new FaultError('refused', 'Only the owner can manage this app.');
    await this.registry.refresh(app);
    return this.registry.get(id) ?? app;
  }

  /** Recruits the initial members of a draft's history. The draft may depend on who is online. */
  async #launch(createDraft: () => Promise<RegisteredApp>): Promise<RegisteredApp> {
    const { clock } = this.context.platform;
    for (const until = clock.now() + findMembersMs; clock.now() < until;) {
      const draft = await createDraft();
      const { signed, manifest, revision } = draft;
      // Checked on every attempt: a new deny list may reach the donors before it reaches this tab.
      const denied = this.denialReason(draft);
      if (denied !== undefined) throw new FaultError('refused', denied);
      const members = await this.#findWilling(
        draft,
        initialMemberCandidates(this.registry.groupMembers, new Set()),
        manifest.replicas,
      );
      if (members.length > 0) {
        const app = this.#broadcast(
          await this.#sign(signed.manifest, { ...signed.history, members }, revision),
        );
        // The owner may close the tab as soon as this resolves.
        await Promise.all(
          members.map((peer) =>
            this.context.ask(appsContract.announceApp, toWireApp(app), {
              peer,
              timeoutMs: keepRequestTimeoutMs,
            }),
          ),
        );
        return app;
      }
      await this.#pause();
    }
    throw new FaultError(
      'unreachable',
      'No donor is available to keep the app. It needs at least one donor with free storage.',
    );
  }

  async #findWilling(app: RegisteredApp, peers: readonly PeerId[], max: number): Promise<PeerId[]> {
    const willing: PeerId[] = [];
    for (const peer of peers) {
      if (willing.length >= max) break;
      const reply = await this.#requestKeep(app, peer);
      if (reply.ok && reply.value.body.keeps) willing.push(peer);
    }
    return willing;
  }

  async #pause(): Promise<void> {
    if (!(await this.context.scope.sleep(findEveryMs)))
      throw new FaultError('unreachable', interruptedMessage);
  }

  #requestKeep({ signed: app, revision }: RegisteredApp, peer: PeerId) {
    return this.context.ask(
      appsContract.recruitKeeper,
      { app, ...(revision && { revision }) },
      { peer, timeoutMs: keepRequestTimeoutMs },
    );
  }

  async #sign(manifest: Uint8Array, history: History, revision?: Revision): Promise<RegisteredApp> {
    const { platform } = this.context;
    return verifyApp(platform, {
      app: await signApp(platform, manifest, history),
      standing: null,
      revision,
    });
  }

  #broadcast(update: RegisteredApp): RegisteredApp {
    const { registry } = this;
    // Its members may be in another group.
    const peers = new Set([
      ...registry.groupMembers.map(({ peer }) => peer),
      ...appMembersOf(registry.get(update.id) ?? update),
    ]);
    const app = registry.merge(update);
    registry.gossip(app, [...peers]);
    return app;
  }
}

function encodeManifest(manifest: AppManifest): Uint8Array {
  const bytes = encodeWire(manifest);
  if (bytes.length > appManifestBytesMax)
    throw new FaultError(
      'too-large',
      'The app has too many files or callers, or their names are too long.',
    );
  return bytes;
}

function applyChange(
  manifest: AppManifest,
  { allow, revoke, ...settings }: AppChange,
): AppManifest {
  const { callers: before = [], version = 1 } = manifest;
  if (revoke !== undefined && !before.some(({ name }) => name === revoke))
    throw new FaultError('not-found', `The app has no caller named "${revoke}".`);
  if (before.some(({ name, key }) => name === allow?.name && key !== allow.key))
    throw new FaultError(
      'conflict',
      `"${allow?.name}" is already invited. Choose another name, or revoke that invitation first.`,
    );
  const callers = [
    ...before.filter(({ name }) => name !== revoke && name !== allow?.name),
    ...(allow ? [allow] : []),
  ];
  if (callers.length > appCallersMax)
    throw new FaultError(
      'too-large',
      `An app can have at most ${appCallersMax} callers. Several people can share a credential.`,
    );
  return {
    ...manifest,
    ...Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined)),
    v: 2,
    callers,
    revision: revisionOf(manifest) + 1,
    ...(settings.code !== undefined && { version: version + 1 }),
  };
}
