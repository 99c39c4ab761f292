// The abuse service: maintains the operator's signed lists and sends donors' reports to the
// operator. Lists come from the server or from other tabs, and only their signature is trusted. The
// ledger, blocks, apps and the kernel enforce them.
//
// The deny list thus works without the server. A job that a tab's ledger refuses is not claimed,
// stored or forwarded there.
import { Disseminator } from '../../gossip/disseminator.ts';
import { Gossip } from '../../gossip/gossip.ts';
import type { IdentityId, PeerId } from '../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../lib/outcome.ts';
import { encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { denyListFetchEveryMs } from '../../../protocol/limits.ts';
import type { Platform } from '../../../platform/ports.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { abuseContract, listsTopic, type DeniedState } from '../../../protocol/contracts/abuse.ts';
import { resourcesContract, neverMax } from '../../../protocol/contracts/resources.ts';
import {
  reportStatement,
  type Report,
  type SignedDenyList,
} from '../../../protocol/operator/deny-list.ts';
import {
  accessListKind,
  codePolicyKind,
  denyListKind,
  type ListKind,
  type Versioned,
} from '../../../protocol/operator/signed-lists.ts';
import type { Service, ServiceContext, ServiceFactory } from '../../../platform/service.ts';
import { SignedListStore } from './signed-list-store.ts';
import { ReportOutbox } from './report-outbox.ts';

/** Jitter for the first fetch, so that tabs opened together do not hit the server together. */
const firstFetchMsMax = 3_000;

type AbuseApi = typeof abuseContract;

const createListStores = (platform: Platform, key: IdentityId) => ({
  key,
  deny: new SignedListStore(platform, key, denyListKind),
  access: new SignedListStore(platform, key, accessListKind),
  policy: new SignedListStore(platform, key, codePolicyKind),
});
type ListStores = ReturnType<typeof createListStores>;

export const abuseService: ServiceFactory<AbuseApi> = (context): Service<AbuseApi> => {
  const { operator, clock, random } = context.platform;
  const { scope } = context;

  const outbox =
    operator === undefined
      ? undefined
      : new ReportOutbox(scope, context.platform, operator, () => publish());
  /** Undefined while the site has no operator. */
  let stores: ListStores | undefined;
  let lists: readonly SignedListStore<Versioned>[] = [];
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
    operator: stores?.key ?? null,
    version: stores?.deny.version ?? 0,
    signedAt: stores?.deny.list?.signedAt ?? 0,
    entries: stores?.deny.list?.entries ?? [],
    access: stores?.access.list ?? null,
    policy: stores?.policy.list ?? null,
    refused: [...(stores?.deny.refused ?? [])],
    reportsWaiting: outbox?.waiting ?? 0,
  });
  let published = '';
  function publish(): void {
    if (scope.isClosed) return;
    const now = state();
    const stamp = `${now.operator} ${lists.map(({ version }) => version).join()} ${now.refused.at(-1)?.at ?? 0} ${now.refused.length} ${now.reportsWaiting}`;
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

  /** Follows the lists of the key that the site has named last. */
  async function adoptKey(): Promise<void> {
    const key = operator?.key ?? undefined;
    if (key === undefined || key === stores?.key) return;
    const isFirst = stores === undefined;
    stores = createListStores(context.platform, key);
    lists = [stores.deny, stores.access, stores.policy];
    for (const list of lists) await list.load();
    publish();
    if (!isFirst) return;
    await outbox?.start();
    disseminator.start();
  }

  /** The site may have got an operator since this tab was opened. */
  async function refresh(): Promise<void> {
    await operator?.refreshKey();
    if (scope.isClosed) return;
    await adoptKey();
    await fetchLists();
  }

  return {
    contract: abuseContract,
    handlers: {
      ...gossip.handlers,
      refreshLists: () => fetchLists().then(() => ({})),
      reportJob: async ({ job, manifest, reason, words, submitter: theirs }) => {
        const { submitter, name, codeHash } = manifest;
        if (submitter === context.self.identity)
          throw new FaultError('refused', 'You cannot report your own job.');
        await blockLocally(context, theirs ? [job, submitter] : [job]);
        if (outbox === undefined || stores === undefined)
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
    start: async () => {
      await adoptKey();
      publish();
      if (operator === undefined) return;
      // A new key takes a restart of the server, and a tab that was away has missed the gossip.
      let wasAway = false;
      context.watch(membershipContract, 'view', ({ signaling }) => {
        if (signaling === 'up' && wasAway)
          scope.after(random.fraction() * firstFetchMsMax, () => void refresh());
        if (signaling !== 'joining') wasAway = signaling !== 'up';
      });
      scope.after(random.fraction() * firstFetchMsMax, () => {
        scope.every(
          () => denyListFetchEveryMs * (0.75 + random.fraction() / 2),
          () => void refresh(),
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
  const { limits } = unwrap(await context.ask(resourcesContract.getState, {})).body;
  const list = [...limits.never.filter((id) => !ids.includes(id)), ...ids].slice(-neverMax);
  unwrap(await context.ask(resourcesContract.setLimits, { never: list }));
}
