// Checks, as a member of the network, that it has store nodes and donors, and links to some of them.
import { randomBytes } from 'node:crypto';
import type { OpenedSite } from '../open-site.ts';
import { messageOf, unlessAborted } from '../../sdk/errors.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import { findStoreNodes } from '../../../platform/requests/find-store-nodes.ts';
import { GroupCaller } from '../../../platform/requests/group-caller.ts';
import type { PeerId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { connectTimeoutMs } from '../../../protocol/limits.ts';
import { groupStatsOf } from '../../../protocol/contracts/census.ts';
import { dormancyContract, workKey } from '../../../protocol/contracts/dormancy.ts';
import { obstacleAdvice } from '../../../protocol/contracts/obstacle-advice.ts';
import { membershipContract, type Member } from '../../../protocol/contracts/membership.ts';
import { safariRemedy } from '../../../protocol/donors/job-exclusions.ts';
import type { Bus } from '../../../platform/service.ts';
import { plural } from '../../../data/text/format.ts';
import { checkStoreOffers } from './check-store-health.ts';
import { failed, passed, warning, type Finding } from './finding.ts';

const otherGroupsMax = 3;
const dialledMax = 8;
const untilDialled = { timeoutMs: connectTimeoutMs + 2_000 };
/** A dial that finds no route takes 8 s, and a check may need three in a row. */
const peersMsMax = 40_000;

/** Joins under a temporary identity. */
export async function checkPeers(opened: OpenedSite): Promise<[store: Finding, donors: Finding]> {
  const { startPeer } = await import('../peer/peer.ts');
  const deadline = AbortSignal.timeout(peersMsMax);
  const peer = await startPeer({ ...opened, identity: randomBytes(32).toString('hex') });
  const run = (check: (bus: Bus) => Promise<Finding>) =>
    unlessAborted(
      peer.lull.ready.then(() => check(peer.kernel.bus())),
      deadline,
    ).catch((error: unknown) =>
      failed(
        deadline.aborted ? 'The network did not respond in time.' : messageOf(error),
        'Fix any problem above, or try from another network.',
      ),
    );
  try {
    return await Promise.all([run(checkStoreNodes), run(checkDonors)]);
  } finally {
    await peer.stop();
  }
}

export async function checkStoreNodes(bus: Bus): Promise<Finding> {
  await bus.ask(membershipContract.awaitContacts, {}, untilDialled);
  const peers = (await findStoreNodes(bus)).map(({ peer }) => peer);
  if (peers.length > 0) {
    const links = await checkLinks(bus, `${plural(peers.length, 'store node')}.`, peers);
    if (links.status === 'failed') return links;
    const offers = await Promise.all(peers.slice(0, dialledMax).map((peer) => offerOf(bus, peer)));
    return checkStoreOffers(offers.flatMap((offer) => offer?.storage ?? [])) ?? links;
  }
  return (
    (await checkUnreached(bus)) ??
    warning(
      'No store node is online, so jobs and results are available only while their tabs are open.',
      'Run "lull store" with this address as --url. A site started with --public, --store or --private has one for its own network.',
    )
  );
}

async function offerOf(bus: Bus, peer: PeerId) {
  const reply = await bus.ask(trackerContract.getGroupStatus, {}, { peer });
  return reply.ok ? reply.value.body.members.find((member) => member.peer === peer)?.offer : null;
}

export async function checkDonors(bus: Bus): Promise<Finding> {
  await bus.ask(membershipContract.awaitContacts, {}, untilDialled);
  let found = await findDonors(bus);
  if (found.donors === 0) {
    // Donors that wait for work may be dormant. A job would wake them too.
    await bus.ask(dormancyContract.wakeTabs, { keys: [workKey] });
    found = await findDonors(bus);
  }
  const { donors, cores, members } = found;
  if (donors === 0)
    return (
      (await checkUnreached(bus)) ??
      warning(
        'No donor is online, so jobs wait.',
        'Open this address in a browser and allow it to compute, or run "lull donors". A private network needs its invite link.',
      )
    );
  const summary = `${plural(donors, 'donor')} with ${plural(cores, 'core')}.`;
  const links = await checkLinks(
    bus,
    summary,
    members.map(({ peer }) => peer),
  );
  const limited = members.filter(({ offer }) => offer?.sandbox.webKit === 'only-javascript').length;
  if (limited === 0 || links.status !== 'ok') return links;
  return warning(
    `${links.detail} ${plural(limited, 'donor')} in Safari can run only JavaScript.`,
    safariRemedy,
  );
}

/** The totals of the network, and the donors of a few groups. */
async function findDonors(bus: Bus): Promise<{ donors: number; cores: number; members: Member[] }> {
  const own = bus.self.group();
  const groups = unwrap(await bus.ask(trackerContract.getCensus, {})).body.census?.groups ?? [];
  const reported = new Map(groups.map(({ group, stats }) => [group, stats]));
  const others = groups
    .filter(({ group, stats }) => group !== own && stats?.donors !== 0)
    .slice(0, otherGroupsMax)
    .map(({ group }) => group);
  const caller = new GroupCaller(bus);
  const found = await Promise.all(
    [own, ...others].map(async (group) => {
      const reply = await caller.call(group, (peer) =>
        bus.ask(trackerContract.getGroupStatus, {}, { peer }),
      );
      const members = reply.ok ? reply.value.body.members : [];
      const donors = members.filter((member) => groupStatsOf([member], 0).donors > 0);
      // The census is a few seconds old, but also counts members that this peer cannot reach.
      if (donors.length > 0) reported.set(group, groupStatsOf(members, 0));
      return donors;
    }),
  );
  const total = (field: 'donors' | 'cores') =>
    [...reported.values()].reduce((sum, stats) => sum + (stats?.[field] ?? 0), 0);
  return { donors: total('donors'), cores: total('cores'), members: found.flat() };
}

async function checkLinks(bus: Bus, summary: string, peers: readonly PeerId[]): Promise<Finding> {
  const dialled = peers.slice(0, dialledMax);
  const links = await Promise.all(
    dialled.map((peer) => bus.ask(networkContract.connect, { peer }, untilDialled)),
  );
  const reached = links.filter(({ ok }) => ok).length;
  if (reached === 0) return failed(`${summary} None can be reached.`, await adviceOf(bus));
  const relayed = unwrap(await bus.ask(networkContract.listRoutes, {})).body.routes.filter(
    ({ peer, route }) => dialled.includes(peer) && (route === 'server' || route === 'relay'),
  ).length;
  const detail = `${summary} Reached ${reached} of ${dialled.length} tried, ${relayed === 0 ? 'directly' : `${relayed} through a relay`}.`;
  return reached < dialled.length ? warning(detail, await adviceOf(bus)) : passed(detail);
}

/** A peer that cannot be reached does not tell what it is. */
async function checkUnreached(bus: Bus): Promise<Finding | undefined> {
  const { peers } = unwrap(await bus.ask(membershipContract.countUnreached, {})).body;
  if (peers === 0) return undefined;
  const { members } = unwrap(await bus.ask(membershipContract.getView, {})).body;
  const problem = members.length > 1 ? warning : failed;
  return problem(
    `None was found, but ${plural(peers, 'peer')} cannot be reached.`,
    await adviceOf(bus),
  );
}

async function adviceOf(bus: Bus): Promise<string> {
  const { obstacle } = unwrap(await bus.ask(networkContract.listRoutes, {})).body;
  return obstacle === null
    ? 'Fix any problem above, or try from another network. A tab may also be asleep.'
    : obstacleAdvice[obstacle];
}
