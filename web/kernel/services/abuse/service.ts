// The abuse service: maintains the operator's signed lists and sends donors' reports to the
// operator. Lists come from the server or from other tabs, and only their signature is trusted. The
// ledger, blocks, apps and the kernel enforce them.
import type { PeerId } from '../../lib/ids.ts';
import { FaultError, unwrap } from '../../lib/outcome.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import { denyListFetchEveryMs } from '../../limits.ts';
import { abuseContract, type DeniedState } from '../../protocol/contracts/abuse.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { neverMax, resourcesContract } from '../../protocol/contracts/resources.ts';
import {
  reportStatement,
  type Report,
  type SignedDenyList,
} from '../../protocol/operator/deny-list.ts';
import {
  accessListKind,
  codePolicyKind,
  denyListKind,
  type ListKind,
  type Versioned,
} from '../../protocol/operator/signed-lists.ts';
import type { Service, ServiceContext, ServiceFactory } from '../../service.ts';
import { ListGossip } from './list-gossip.ts';
import { SignedListStore } from './signed-list-store.ts';
import { ReportOutbox } from './report-outbox.ts';

/** Jitter for the first fetch, so that tabs opened together do not hit the server together. */
const firstFetchMsMax = 3_000;

type AbuseApi = typeof abuseContract;

export const abuseService: ServiceFactory<AbuseApi> = (context): Service<AbuseApi> => {
  const { operator, clock, random } = context.platform;
  const { scope } = context;

  const outbox =
    operator === undefined
      ? undefined
      : new ReportOutbox(scope, context.platform, operator, () => publish());
  const denyList = follow(denyListKind);
  const accessList = follow(accessListKind);
  const codePolicy = follow(codePolicyKind);
  const lists = [denyList, accessList, codePolicy];

  /** Keeps one list up to date, from the server and from other tabs. */
  function follow<List extends Versioned>(kind: ListKind<List>) {
    const keeper =
      operator === undefined
        ? undefined
        : new SignedListStore(context.platform, operator.key, kind);
    const accept = async (list: SignedDenyList, by: PeerId | null) => {
      const accepted = !scope.isClosed && (await keeper?.offer(list, by)) === true;
      publish();
      return accepted;
    };
    const gossip = new ListGossip(context, kind.resource, () => keeper?.version ?? 0, accept);
    /** An unreachable server is not reported: other tabs have the list too. */
    const fetch = async () => {
      const reply = await operator?.fetchList(kind);
      if (reply?.ok === true && reply.value !== null && (await accept(reply.value, null)))
        gossip.announce(undefined);
    };
    const handlers: Service<AbuseApi>['handlers']['list'] = {
      query: ({ version }, call) => {
        if (keeper === undefined) return { list: null };
        gossip.onVersion(call.from, version);
        return { list: version < keeper.version ? keeper.signed! : null };
      },
      update: ({ version }, call) => {
        if (keeper !== undefined) gossip.onVersion(call.from, version);
        return {};
      },
    };
    return { keeper, gossip, fetch, handlers };
  }

  const state = (): DeniedState => ({
    operator: operator?.key ?? null,
    version: denyList.keeper?.version ?? 0,
    signedAt: denyList.keeper?.list?.signedAt ?? 0,
    entries: denyList.keeper?.list?.entries ?? [],
    access: accessList.keeper?.list ?? null,
    policy: codePolicy.keeper?.list ?? null,
    refused: [...(denyList.keeper?.refused ?? [])],
    reportsWaiting: outbox?.waiting ?? 0,
  });
  let published = '';
  function publish(): void {
    if (scope.isClosed) return;
    const now = state();
    const stamp = `${lists.map(({ keeper }) => keeper?.version).join()} ${now.refused.at(-1)?.at ?? 0} ${now.refused.length} ${now.reportsWaiting}`;
    if (stamp === published) return;
    published = stamp;
    context.publish('denied', now);
  }

  const fetchLists = () => Promise.all(lists.map(({ fetch }) => fetch()));

  return {
    contract: abuseContract,
    handlers: {
      list: denyList.handlers,
      access: accessList.handlers,
      policy: codePolicy.handlers,
      lists: { update: () => fetchLists().then(() => ({})) },
      reports: {
        create: async ({ job, manifest, reason, words, submitter: theirs }) => {
          const { submitter, name, codeHash } = manifest;
          if (submitter === context.self.identity)
            throw new FaultError('refused', 'You cannot report your own job.');
          await blockLocally(context, theirs ? [job, submitter] : [job]);
          if (outbox === undefined)
            throw new FaultError(
              'refused',
              'This site does not accept reports. The job will not run here again.',
            );
          const { identity: reporter, network } = context.self;
          const report: Report = {
            v: 1,
            reporter,
            network,
            job,
            name,
            submitter,
            codeHash,
            reason,
            words,
            at: clock.wall(),
          };
          const bytes = encodeWire(report);
          const why = await outbox.add({
            bytes,
            signature: await context.platform.signer.sign(reportStatement(bytes)),
          });
          return { sent: why === '', why: why.slice(0, 300) };
        },
      },
    },
    start: async () => {
      for (const { keeper } of lists) await keeper?.load();
      publish();
      if (operator === undefined) return;
      await outbox!.start();
      for (const { gossip } of lists) {
        gossip.start();
        context.watch(membershipContract, 'view', ({ members }) => gossip.setMembers(members));
        context.watch(groupsContract, 'view', (view) => gossip.setGroups(view));
      }
      scope.after(random.fraction() * firstFetchMsMax, () => {
        scope.every(
          () => denyListFetchEveryMs * (0.75 + random.fraction() / 2),
          () => void fetchLists(),
        );
        void fetchLists();
      });
    },
  };
};

/** Adds these ids to the user's own block list. */
async function blockLocally(
  context: ServiceContext<AbuseApi>,
  ids: readonly string[],
): Promise<void> {
  const { limits } = unwrap(await context.ask(resourcesContract, 'state', 'get', {})).body;
  const list = [...limits.never.filter((id) => !ids.includes(id)), ...ids].slice(-neverMax);
  unwrap(await context.ask(resourcesContract, 'limits', 'update', { never: list }));
}
