// The Network page: the totals, the machines of all groups, and below them the details.
import { useCallback, useState } from 'react';
import { count, plural } from '../../data/text/format.ts';
import { groupNameOf } from '../../lib/identity/generated-names.ts';
import type { GroupId } from '../../lib/ids.ts';
import type { Roster } from '../../protocol/contracts/roster.ts';
import { Skeleton } from '../components/widgets.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Heading } from '../shell/router.tsx';
import { usePolled } from '../shell/use-polled.ts';
import { useRoster } from '../shell/use-roster.ts';
import { useStayOnline } from '../shell/use-stay-online.ts';
import { CapacityCard } from './capacity-card.tsx';
import { emptyConnectivity, formatUnreachable } from './connectivity-messages.ts';
import { GroupsCard } from './groups-card.tsx';
import { MachineList } from './machine-list.tsx';
import { NetworkDetails } from './network-details.tsx';

export function NetworkPage() {
  useStayOnline();
  const own = useSnapshot((snapshot) => snapshot.group?.group);
  const isAlone = useSnapshot((snapshot) => snapshot.group?.members.length === 1);
  const staysOffline = useSnapshot(({ relay }) => relay?.isCutOff === true);
  const [opened, open] = useState<GroupId | null>(null);
  const { value: roster, error } = useRoster(opened);
  const [selected, select] = useState<string | null>(null);
  const selectAndReveal = useCallback((peer: string) => {
    select(peer);
    document.querySelector('.peer-card')?.scrollIntoView({ block: 'nearest' });
  }, []);
  const ways = usePolled(useDeps().network.ways, 3_000).value ?? emptyConnectivity;
  // The shell's notice says why, and offers to connect.
  if (staysOffline) return <Heading title="Network">Connect to see who is here</Heading>;
  if (own === undefined || roster === null) {
    return (
      <>
        <Heading title="Network">Looking for others</Heading>
        <div className="card">
          {error === '' ? <Skeleton lines={8} /> : <p role="status">{error}</p>}
        </div>
      </>
    );
  }
  // The server lists machines whether or not this tab can reach them.
  const isCutOff = isAlone && ways.unreached > 0;
  const isByGroups = roster.extent === 'groups';
  const groups = <GroupsCard roster={roster} own={own} chosen={opened} onChoose={open} />;
  const listed = roster.groups.filter(({ isListed }) => isListed);
  return (
    <>
      <div className="page-head">
        <div>
          <Heading title="Network">
            {isCutOff
              ? `Nobody else in ${groupNameOf(own)} can be reached`
              : headingOf(roster, groupNameOf(own))}
          </Heading>
          <p className="mute">{summaryOf(roster)}</p>
        </div>
      </div>
      {ways.unreached === 0 ? null : (
        <p className="notice dusk" role="status">
          {formatUnreachable(ways)}
        </p>
      )}
      {error === '' ? null : (
        <p className="notice dusk" role="status">
          {error} These figures may be out of date.
        </p>
      )}
      <CapacityCard roster={roster} />
      {isByGroups ? groups : null}
      <MachineList
        title={
          roster.extent === 'whole'
            ? 'Machines'
            : `Machines in ${listed.map(({ group }) => groupNameOf(group)).join(' and ')}`
        }
        roster={roster}
        chosen={selected}
        onSelect={selectAndReveal}
      />
      <NetworkDetails roster={roster} ways={ways} selected={selected} onSelect={select} />
      {isByGroups ? null : groups}
    </>
  );
}

function headingOf({ totals: { machines, groups } }: Roster, ownGroup: string): string {
  if (machines <= 1) return `You are the only one in ${ownGroup}`;
  return `${count(machines)} machines work together in ${groups > 1 ? plural(groups, 'group') : ownGroup}`;
}

function summaryOf({ totals: { machines, donors, cores, busy }, extent }: Roster): string {
  if (extent === 'offline')
    return 'The server cannot be reached, so this page shows only your own group.';
  if (machines <= 1)
    return 'Open this address in another browser, or send it to somebody: their machine appears here.';
  if (donors === 0) return 'Nobody is donating right now.';
  if (cores === 0) return `${plural(donors, 'donor is', 'donors are')} waiting to compute.`;
  return `${plural(donors, 'donor offers', 'donors offer')} ${plural(cores, 'core')}; ${busy === 0 ? 'none is' : plural(busy, 'is', 'are')} computing now.`;
}
