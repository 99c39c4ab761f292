// The abuse service: maintains the operator's signed lists and sends donors' reports to the
// operator. Lists come from the server or from other tabs, and only their signature is trusted. The
// ledger, blocks, apps and the kernel enforce them.
//
// The deny list thus works without the server. A job that a tab's ledger refuses is not claimed,
// stored or forwarded there.
import { Disseminator } from '../../gossip/disseminator.ts';
import { Gossip } from '../../gossip/gossip.ts';
import type { PeerId } from '../../lib/ids.ts';
import { FaultError, unwrap } from '../../lib/outcome.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import { denyListFetchEveryMs } from '../../limits.ts';
import { abuseContract, listsTopic, type DeniedState } from '../../protocol/contracts/abuse.ts';
import { resourcesClient } from '../../clients/resources.ts';
import { neverMax } from '../../protocol/contracts/resources.ts';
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
  const storeFor = <List extends Versioned>(kind: ListKind<List>) =>
    operator && new SignedListStore(context.platform, operator.key, kind);
  const denyList = storeFor(denyListKind);
  const accessList = storeFor(accessListKind);
  const codePolicy = storeFor(codePolicyKind);
  const lists = [denyList, accessList, codePolicy].filter((list) => list !== undefined);
  const listFor = (key: string) => lists.find(({ kind }) => kind.resource === key);

  const entries = () =>
    lists.flatMap(({ kind: { resource: key }, version, signed }) =>
      signed ? [{ key, version: [version], record: { key, signed } }] : [],
    );
  const gossip = new Gossip(context, listsTopic, {
    get: (key) => entries().find((entry) => entry.key === key),
    follows: (key) => listFor(key) !== undefined,
    accept: ({ key, signed }, from) => accept(key, signed, from),
  });
  const disseminator = new Disseminator(context, entries, (peer, missing) =>
    gossip.announce(peer, missing),
  );

  async function accept(key: string, signed: SignedDenyList, from: PeerId | null): Promise<void> {
    if (!scope.isClosed && (await listFor(key)?.offer(signed, from))) disseminator.schedule();
    publish();
  }

  const state = (): DeniedState => ({
    operator: operator?.key ?? null,
    version: denyList?.version ?? 0,
    signedAt: denyList?.list?.signedAt ?? 0,
    entries: denyList?.list?.entries ?? [],
    access: accessList?.list ?? null,
    policy: codePolicy?.list ?? null,
    refused: [...(denyList?.refused ?? [])],
    reportsWaiting: outbox?.waiting ?? 0,
  });
  let published = '';
  function publish(): void {
    if (scope.isClosed) return;
    const now = state();
    const stamp = `${lists.map(({ version }) => version).join()} ${now.refused.at(-1)?.at ?? 0} ${now.refused.length} ${now.reportsWaiting}`;
    if (stamp === published) return;
    published = stamp;
    context.publish('denied', now);
  }

  /** An unreachable server is not reported: other tabs have the lists too. */
  async function fetchList(kind: ListKind): Promise<void> {
    const reply = await operator?.fetchList(kind);
    if (reply?.ok && reply.value !== null) await accept(kind.resource, reply.value, null);
  }
  const fetchLists = () => Promise.all(lists.map(({ kind }) => fetchList(kind)));

  return {
    contract: abuseContract,
    handlers: {
      gossip: gossip.handlers,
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
          const cause = await outbox.add({
            bytes,
            signature: await context.platform.signer.sign(reportStatement(bytes)),
          });
          return { sent: cause === '', reason: cause.slice(0, 300) };
        },
      },
    },
    start: async () => {
      for (const list of lists) await list.load();
      publish();
      if (operator === undefined) return;
      await outbox!.start();
      disseminator.start();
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
  const { limits } = unwrap(await resourcesClient.getState(context)).body;
  const list = [...limits.never.filter((id) => !ids.includes(id)), ...ids].slice(-neverMax);
  unwrap(await resourcesClient.setLimits(context, { never: list }));
}
