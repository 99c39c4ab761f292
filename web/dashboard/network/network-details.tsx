// The lower part of the Network page: the map, the selected peer, the history and the ledgers.
import { useEffect } from 'react';
import { groupNameOf } from '../../lib/identity/generated-names.ts';
import { peerBelongsTo, peerId } from '../../lib/ids.ts';
import type { Neighbour } from '../../protocol/contracts/groups.ts';
import type { Roster } from '../../protocol/contracts/roster.ts';
import { machinesOf } from '../../protocol/donors/machines.ts';
import { Pill } from '../components/widgets.tsx';
import { useDeps, useNow, useSnapshot } from '../shell/deps.ts';
import { usePolled } from '../shell/use-polled.ts';
import type { Connectivity } from '../sources/network-source.ts';
import { GroupMap, MapLegend } from './group-map.tsx';
import { HistoryCard } from './history-card.tsx';
import { LedgersCard } from './ledgers-card.tsx';
import { describeNeighbour, describeNeighbourLoad, reachabilityOf } from './neighbour-messages.ts';
import { PeerCard, RemotePeerCard, type RemotePeerFacts } from './peer-card.tsx';
import { remotePeerStatus, statusOfState } from './peer-status.ts';

const none: readonly Neighbour[] = [];

interface DetailsProps {
  readonly roster: Roster;
  readonly ways: Connectivity;
  readonly selected: string | null;
  readonly onSelect: (peer: string) => void;
}

export function NetworkDetails({ roster, ways, selected, onSelect }: DetailsProps) {
  const group = useSnapshot((snapshot) => snapshot.group);
  const neighbours = useSnapshot((snapshot) => snapshot.groups?.value.neighbours) ?? none;
  const { network } = useDeps();
  const work = usePolled(network.donorWork, 3_000).value ?? [];
  const ownPeer = useSnapshot((snapshot) => snapshot.self?.peer);
  useEffect(() => {
    if (ownPeer !== undefined) network.followHoldings();
  }, [network, ownPeer]);
  if (group === null || group.members.length === 0) return null;
  const machines = machinesOf(group.members);
  const members = machines.map(({ member }) => member);
  const name = group.groupName || groupNameOf(group.group);
  // A tab that reloads gets a new peer id, so its machine is found again by its identity.
  const chosen =
    members.find(({ peer }) => peer === selected) ??
    (roster.machines.some(({ peer }) => peer === selected)
      ? undefined
      : members.find(
          ({ identity }) => selected !== null && peerBelongsTo(peerId(selected), identity),
        ));
  const remote = chosen === undefined ? findRemotePeer(roster, neighbours, selected) : undefined;
  const shown = chosen ?? members[0]!;
  return (
    <>
      <div className="network-top">
        <section className="card map" aria-label={`Map of ${name}`}>
          <GroupMap
            machines={machines}
            name={name}
            neighbours={neighbours}
            chosen={remote?.peer ?? shown.peer}
            onSelect={onSelect}
          />
          <MapLegend />
          {neighbours.length === 0 ? null : <NeighbourList neighbours={neighbours} />}
        </section>
        {remote === undefined ? (
          <PeerCard
            member={shown}
            self={shown.peer === members[0]!.peer}
            way={ways.links.get(shown.peer)}
            work={work}
          />
        ) : (
          <RemotePeerCard facts={remote} way={ways.links.get(remote.peer)} />
        )}
      </div>
      <div className="network-top with-history">
        <HistoryCard />
        <LedgersCard group={group.group} members={members} neighbours={neighbours} />
      </div>
    </>
  );
}

/** A large network's roster may lack the neighbours' members, which the map shows. */
function findRemotePeer(
  { machines }: Roster,
  neighbours: readonly Neighbour[],
  selected: string | null,
): RemotePeerFacts | undefined {
  const machine = machines.find(({ peer }) => peer === selected);
  const neighbour = neighbours.find(({ members }) => members.some(({ peer }) => peer === selected));
  if (machine !== undefined)
    return {
      ...machine,
      status: statusOfState(machine.state),
      isReachable:
        !machine.isDormant && machine.state !== 'not responding' && (neighbour?.up ?? true),
    };
  if (neighbour === undefined) return undefined;
  const at = neighbour.members.findIndex(({ peer }) => peer === selected);
  return {
    ...neighbour.members[at]!,
    group: neighbour.group,
    status: remotePeerStatus(neighbour, at),
    reason: neighbour.up ? '' : `${neighbour.name} is unreachable, so its activity is unknown.`,
    isDormant: false,
    isReachable: neighbour.up,
  };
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
