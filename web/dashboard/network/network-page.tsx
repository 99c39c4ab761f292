// The Network page: the map and its history, this group's machines, and the jobs' ledgers.
import { useEffect, useState } from 'react';
import { groupNameOf } from '../../kernel/lib/identity/generated-names.ts';
import { groupStatsOf } from '../../kernel/protocol/contracts/census.ts';
import type { Neighbour } from '../../kernel/protocol/contracts/groups.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';
import { Pill, Skeleton } from '../components/widgets.tsx';
import { usePolled } from '../shell/use-polled.ts';
import { useStayOnline } from '../shell/use-stay-online.ts';
import { useDeps, useNow, useSnapshot } from '../shell/deps.ts';
import { Heading } from '../shell/router.tsx';
import { plural } from '../../data/text/format.ts';
import { GroupMap, MapLegend } from './group-map.tsx';
import { HistoryCard } from './history-card.tsx';
import { LedgersCard } from './ledgers-card.tsx';
import { machinesOf } from './machines.ts';
import { RemotePeerCard, PeerCard } from './peer-card.tsx';
import { PeerTable } from './peer-table.tsx';
import { emptyConnectivity, formatUnreachable } from './connectivity-messages.ts';
import { CensusCard } from './census-card.tsx';
import { describeNeighbourLoad, describeNeighbour, reachabilityOf } from './neighbour-messages.ts';

const none: readonly Neighbour[] = [];

export function NetworkPage() {
  useStayOnline();
  const group = useSnapshot((snapshot) => snapshot.group);
  const neighbours = useSnapshot((snapshot) => snapshot.groups?.value.neighbours) ?? none;
  const [selected, select] = useState<string | null>(null);
  const { network } = useDeps();
  const ways = usePolled(network.ways, 3_000).value ?? emptyConnectivity;
  const work = usePolled(network.donorWork, 3_000).value ?? [];
  const ownPeer = useSnapshot((snapshot) => snapshot.self?.peer);
  useEffect(() => {
    if (ownPeer !== undefined) network.followHoldings();
  }, [network, ownPeer]);
  const joining = useSnapshot((snapshot) => snapshot.phase.kind === 'starting');
  if (group === null || group.members.length === 0 || joining) {
    return (
      <>
        <Heading title="Network">Looking for others</Heading>
        <div className="card">
          <Skeleton lines={8} />
        </div>
      </>
    );
  }
  const machines = machinesOf(group.members);
  const members = machines.map(({ member }) => member);
  const name = group.groupName || groupNameOf(group.group);
  const chosen = members.find(({ peer }) => peer === selected);
  const remote = chosen === undefined ? findRemotePeer(neighbours, selected) : undefined;
  const shown = chosen ?? members[0]!;
  return (
    <>
      <div className="page-head">
        <div>
          <Heading title="Network">
            {members.length === 1
              ? ways.unreached === 0
                ? `You are the only one in ${name}`
                : `Nobody else in ${name} can be reached`
              : `${members.length} machines work together in ${name}`}
          </Heading>
          <p className="mute">
            {members.length === 1 && ways.unreached > 0 ? '' : describeGroup(members)}
            {neighbours.length === 0 ? '' : ` ${plural(neighbours.length, 'neighbouring group')}.`}
          </p>
        </div>
      </div>
      {ways.unreached === 0 ? null : (
        <p className="notice dusk" role="status">
          {formatUnreachable(ways)}
        </p>
      )}
      <div className="network-top with-history">
        <section className="card map" aria-label={`Map of ${name}`}>
          <GroupMap
            machines={machines}
            name={name}
            neighbours={neighbours}
            chosen={remote?.peer.peer ?? shown.peer}
            onSelect={select}
          />
          <MapLegend />
          {neighbours.length === 0 ? null : <NeighbourList neighbours={neighbours} />}
        </section>
        <HistoryCard />
      </div>
      <div className="network-top with-ledgers">
        <section className="card stack" aria-label="Peers">
          <h2>Machines in {name}</h2>
          <PeerTable
            machines={machines}
            work={work}
            ways={ways}
            chosen={remote?.peer.peer ?? shown.peer}
            onSelect={select}
          />
        </section>
        {remote === undefined ? (
          <PeerCard
            member={shown}
            self={shown.peer === members[0]!.peer}
            way={ways.links.get(shown.peer)}
            work={work}
          />
        ) : (
          <RemotePeerCard
            peer={remote.peer}
            neighbour={remote.neighbour}
            way={ways.links.get(remote.peer.peer)}
          />
        )}
        <LedgersCard group={group.group} members={members} neighbours={neighbours} />
      </div>
      <CensusCard own={group.group} />
    </>
  );
}

function findRemotePeer(neighbours: readonly Neighbour[], selected: string | null) {
  for (const neighbour of neighbours) {
    const peer = neighbour.members.find((member) => member.peer === selected);
    if (peer !== undefined) return { peer, neighbour };
  }
  return undefined;
}

function describeGroup(members: readonly Member[]): string {
  if (members.length === 1)
    return 'Open this address in another browser, or send it to somebody: their machine appears here.';
  const { donors, cores, busy } = groupStatsOf(members, 0);
  if (donors === 0)
    return members.some(({ offer }) => offer === null)
      ? 'Some machines have not yet reported whether they donate.'
      : 'Nobody in this group is donating right now.';
  if (cores === 0) return `${plural(donors, 'donor is', 'donors are')} waiting to compute.`;
  return `${plural(donors, 'donor offers', 'donors offer')} ${plural(cores, 'core')} in this group; ${busy === 0 ? 'none is' : plural(busy, 'is', 'are')} computing now.`;
}

function NeighbourList({ neighbours }: { neighbours: readonly Neighbour[] }) {
  const now = useNow(1_000);
  const atMs = useSnapshot((snapshot) => snapshot.groups?.atMs ?? 0);
  return (
    <section aria-label="Neighbouring groups">
      <ul className="plain neighbour-list">
        {neighbours.map((neighbour) => (
          <li key={neighbour.group}>
            <b>{neighbour.name}</b>{' '}
            <Pill tone={reachabilityOf(neighbour).tone}>{reachabilityOf(neighbour).word}</Pill>
            <span className="sm">{describeNeighbour(neighbour, Math.max(0, now - atMs))}</span>
            {neighbour.up ? (
              <span className="sm mute">{describeNeighbourLoad(neighbour)}</span>
            ) : null}
          </li>
        ))}
      </ul>
    </section>
  );
}
