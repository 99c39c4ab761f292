// Chooses what a forced restart continues from: the most up-to-date log that can be reached.
//
// A restart is for a majority that is permanently lost. The owner signs a new history whose only
// member is that log, and whose number fences the other logs.
import type { PeerId } from '../../../../lib/ids.ts';
import { appsContract, type LogStatus } from '../../../../protocol/contracts/apps.ts';
import { isCertified, isAppMember, type RegisteredApp } from '../registry/registered-app.ts';
import { comparePositions } from '../raft/raft-types.ts';
import type { AppsContext, AppRegistry } from '../registry/app-registry.ts';

export type LogSurvey =
  /** The app has a leader, so a restart could only lose calls. */
  | { readonly found: 'leader' }
  /** `isMajority`: the members that responded can elect a leader by themselves. */
  | {
      readonly found: 'log';
      readonly peer: PeerId;
      readonly log: LogStatus;
      readonly isMajority: boolean;
    }
  /** The app was last kept by a release without on-disk logs, so only its snapshot remains. */
  | { readonly found: 'snapshot' }
  /** `earlier`: the latest history of which a fenced log is online. */
  | { readonly found: 'nothing'; readonly earlier: number | undefined };

/** Looks for logs of `history`, by default the current one. */
export async function surveyLogs(
  context: AppsContext,
  registry: AppRegistry,
  app: RegisteredApp,
  history: number | undefined,
): Promise<LogSurvey> {
  const { id } = app;
  const peers = new Set([
    context.self.peer,
    ...registry.groupMembers.map(({ peer }) => peer),
    ...(await registry.distantPeers(id)),
  ]);
  const replies = await Promise.all(
    [...peers].map(async (peer) => {
      const reply = await context.ask(
        appsContract.getLogStatus,
        { app: id, ...(history && { history }) },
        { peer },
      );
      const { log, legacy } = reply.ok ? reply.value.body : { log: null, legacy: false };
      const isClaim = log !== null || legacy;
      if (isClaim && isCertified(app) && !(await registry.certificates.verify(app, peer)))
        return { peer, log: null, legacy: false };
      if (isClaim && peer !== context.self.peer) await registry.pull(id, peer);
      return { peer, log, legacy };
    }),
  );
  const latest = registry.get(id) ?? app;
  const { number } = latest.signed.history;
  // Without certificates, a log of the current history counts only from known members.
  const logs = replies
    .flatMap(({ peer, log }) =>
      log !== null &&
      (isCertified(app) ||
        isAppMember(app, peer) ||
        isAppMember(latest, peer) ||
        log.history < number)
        ? [{ peer, log }]
        : [],
    )
    .toSorted((a, b) => b.log.history - a.log.history || comparePositions(b.log.last, a.log.last));
  // Going back to an earlier history gives up the later ones, so only the owner can decide that.
  const candidates = logs.filter(({ log }) => log.history === (history ?? number));
  const [best] = candidates;
  if (best === undefined) {
    const isLegacy =
      history === undefined && logs.length === 0 && replies.some(({ legacy }) => legacy);
    return isLegacy ? { found: 'snapshot' } : { found: 'nothing', earlier: logs[0]?.log.history };
  }
  if (candidates.some(({ log }) => log.leads)) return { found: 'leader' };
  const voters = candidates.filter(({ log }) => best.log.members.includes(log.member));
  return { found: 'log', ...best, isMajority: voters.length * 2 > best.log.members.length };
}
