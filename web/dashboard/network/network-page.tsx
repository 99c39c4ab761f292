// The Network page: this group's peers, the map, and the neighbouring groups.
import { useState } from 'react';
import { groupNameOf } from '../../kernel/lib/identity/generated-names.ts';
import { groupStatsOf } from '../../kernel/protocol/contracts/census.ts';
import type { Neighbour } from '../../kernel/protocol/contracts/groups.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';
import { PeerName, Pill, Skeleton } from '../components/widgets.tsx';
import { TableHead } from '../components/table-head.tsx';
import { usePolled } from '../shell/use-polled.ts';
import { useStayOnline } from '../shell/use-stay-online.ts';
import { useDeps, useNow, useSnapshot } from '../shell/deps.ts';
import { Heading } from '../shell/router.tsx';
import { bytes, plural, rate } from '../../data/text/format.ts';
import type { Connectivity } from '../sources/network-source.ts';
import { GroupMap, MapLegend } from './group-map.tsx';
import { ReplicatedJobs } from './replicated-jobs.tsx';
import { formatPeerLink, RemotePeerCard, PeerCard } from './peer-card.tsx';
import { coresLabel, peerStatusOf } from './peer-status.ts';
import { emptyConnectivity, formatUnreachable } from './connectivity-messages.ts';
import { CensusCard } from './census-card.tsx';
import { describeNeighbourLoad, describeNeighbour, reachabilityOf } from './neighbour-messages.ts';

const none: readonly Neighbour[] = [];

export function NetworkPage() {
  useStayOnline();
  const group = useSnapshot((snapshot) => snapshot.group);
  const neighbours = useSnapshot((snapshot) => snapshot.groups?.value.neighbours) ?? none;
  const [selected, select] = useState<string | null>(null);
  const ways = usePolled(useDeps().network.ways, 3_000).value ?? emptyConnectivity;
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
  const { members } = group;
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
              : `${members.length} tabs work together in ${name}`}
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
      <CensusCard own={group.group} />
      <div className="network-top">
        <section className="card stack" aria-label="Peers">
          <h2>Peers in {name}</h2>
          <PeerTable
            members={members}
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
          />
        ) : (
          <RemotePeerCard
            peer={remote.peer}
            neighbour={remote.neighbour}
            way={ways.links.get(remote.peer.peer)}
          />
        )}
      </div>
      <section className="card map" aria-label={`Map of ${name}`}>
        <GroupMap
          group={group}
          name={name}
          neighbours={neighbours}
          chosen={remote?.peer.peer ?? shown.peer}
          onSelect={select}
        />
        <MapLegend />
      </section>
      {neighbours.length === 0 ? null : (
        <>
          <NeighbourList neighbours={neighbours} />
          <ReplicatedJobs group={group.group} neighbours={neighbours} />
        </>
      )}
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
    return 'Open this address in another browser, or send it to somebody: their tabs appear here.';
  const { donors, cores, busy } = groupStatsOf(members, 0);
  if (donors === 0)
    return members.some(({ offer }) => offer === null)
      ? 'Some tabs have not yet reported whether they donate.'
      : 'Nobody in this group is donating right now.';
  return `${plural(donors, 'donor offers', 'donors offer')} ${plural(cores, 'core')} in this group; ${busy === 0 ? 'none is' : plural(busy, 'is', 'are')} computing now.`;
}

function NeighbourList({ neighbours }: { neighbours: readonly Neighbour[] }) {
  const now = useNow(1_000);
  const atMs = useSnapshot((snapshot) => snapshot.groups?.atMs ?? 0);
  return (
    <section className="card stack" aria-label="Neighbouring groups">
      <h2>Neighbouring groups</h2>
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

interface PeerTableProps {
  readonly members: readonly Member[];
  readonly ways: Connectivity;
  readonly chosen: string;
  readonly onSelect: (peer: string) => void;
}

function PeerTable({ members, ways, chosen, onSelect }: PeerTableProps) {
  return (
    <div className="scroll">
      <table>
        <TableHead
          columns={[
            'Peer',
            'State',
            ['Cores busy', 'num wide'],
            ['Items per second', 'num wide'],
            ['Link', 'num wide'],
            ['Stored', 'num wide'],
          ]}
        />
        <tbody>
          {members.map((member, i) => {
            const { word, tone } = peerStatusOf(member);
            const { offer } = member;
            return (
              <tr key={member.peer} className={member.peer === chosen ? 'chosen' : undefined}>
                <td>
                  <button
                    type="button"
                    className="link nowrap"
                    aria-pressed={member.peer === chosen}
                    onClick={() => onSelect(member.peer)}
                  >
                    <PeerName identity={member.identity} />
                  </button>
                  {i === 0 ? <span className="mute"> (you)</span> : null}
                </td>
                <td>
                  <Pill tone={tone}>{word}</Pill>
                </td>
                <td className="num wide">{coresLabel(member)}</td>
                <td className="num wide">
                  {offer === null ? '–' : rate(offer.sandbox.itemsPerSecond)}
                </td>
                <td className="num wide">
                  {i === 0 ? (
                    <span className="mute">–</span>
                  ) : (
                    formatPeerLink(member, ways.links.get(member.peer))
                  )}
                </td>
                <td className="num wide">
                  {offer === null || !offer.storage.keeps ? (
                    <span className="mute">nothing</span>
                  ) : (
                    bytes(offer.storage.usedMiB * 2 ** 20)
                  )}
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}
