// Detail cards for the selected peer, of this group or of another one.
import { useEffect, useState, type ReactNode } from 'react';
import { groupNameOf, nameOf } from '../../lib/identity/generated-names.ts';
import type { DonorWork } from '../../protocol/contracts/ledger.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { RosterMachine } from '../../protocol/contracts/roster.ts';
import { describePeerState } from '../../protocol/donors/peer-state.ts';
import { PeerName, Pill } from '../components/widgets.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { bytes, count, formatItemRange, plural, rate } from '../../data/text/format.ts';
import type { PeerActivity, LinkDetails } from '../sources/network-source.ts';
import { JobLink } from './job-link.tsx';
import { PeerRecord } from './peer-record.tsx';
import { PeerServices } from './peer-services.tsx';
import { routeLabels } from './connectivity-messages.ts';
import { activeParts, peerStatusOf, withLiveWork, type PeerStatus } from './peer-status.ts';

/**
 * What this tab knows about a peer of its group, and what that peer reports running and storing.
 */
export function PeerCard({
  member: offered,
  self,
  way,
  work,
}: {
  member: Member;
  self: boolean;
  work: readonly DonorWork[];
  way: LinkDetails | undefined;
}) {
  const activity = usePeerActivity(offered.peer);
  const member = withLiveWork(offered, activity.running);
  const reason = useSnapshot((snapshot) =>
    snapshot.self?.peer === offered.peer ? (snapshot.resources?.value.reason.sentence ?? '') : '',
  );
  const bridgeTo = useSnapshot((snapshot) =>
    (snapshot.groups?.value.neighbours ?? [])
      .filter(({ bridges }) => bridges.some(({ here }) => here === member.peer))
      .map(({ name }) => name)
      .join(', '),
  );
  const group = useSnapshot((snapshot) => snapshot.groups?.value.group ?? 'self');
  const { offer } = member;
  return (
    <Card identity={member.identity} status={peerStatusOf(member)} mark={self ? '(you)' : ''}>
      <p className="sm">{reason || describePeerState(member)}</p>
      <dl className="facts">
        {offer === null ? null : (
          <>
            <div>
              <dt>Machine</dt>
              <dd>
                {plural(offer.machine.cores, 'core')}
                {offer.machine.memoryMiB === null
                  ? ''
                  : `, ${bytes(offer.machine.memoryMiB * 2 ** 20)} of memory`}
              </dd>
            </div>
            {offer.state === 'off' ? null : (
              <div>
                <dt>Workload</dt>
                <dd>
                  {offer.sandbox.workersRunning} of {plural(offer.sandbox.workersAllowed, 'core')}{' '}
                  allowed, {plural(offer.sandbox.claimed, 'part')} claimed
                </dd>
                <dd>{rate(offer.sandbox.itemsPerSecond)} items per second</dd>
              </div>
            )}
          </>
        )}
        <RunningParts claimed={activity.running} />
        <PeerRecord identity={member.identity} work={work} />
        {offer === null ? null : (
          <div>
            <dt>Storage</dt>
            <dd>
              {offer.storage.keeps
                ? `${bytes(activity.storageUsage?.usedBytes ?? offer.storage.usedMiB * 2 ** 20)} of ${bytes(offer.storage.allowedMiB * 2 ** 20)} stored for others`
                : 'stores nothing for others'}
            </dd>
          </div>
        )}
        {bridgeTo === '' ? null : (
          <div>
            <dt>Bridge to</dt>
            <dd>{bridgeTo}</dd>
          </div>
        )}
        {self ? null : (
          <div>
            <dt>Link</dt>
            {member.rttMs === null ? (
              <dd>indirect, through another peer</dd>
            ) : (
              <>
                {way?.route ? <dd>{routeLabels[way.route]}</dd> : null}
                <dd>
                  {count(Math.max(1, member.rttMs))} ms round trip
                  {way === undefined
                    ? ''
                    : `, ${bytes(way.bytesIn)} in, ${bytes(way.bytesOut)} out`}
                </dd>
                {way?.binding === 'soap' ? <dd>SOAP binding</dd> : null}
              </>
            )}
          </div>
        )}
        <PeerServices key={member.peer} group={group} peer={member.peer} />
      </dl>
    </Card>
  );
}

export interface RemotePeerFacts extends Pick<
  RosterMachine,
  'peer' | 'identity' | 'group' | 'reason' | 'isDormant'
> {
  readonly status: PeerStatus;
  /** Whether the peer can be asked what it runs and stores. */
  readonly isReachable: boolean;
}

/** The card for a peer of another group, or a dormant one. */
export function RemotePeerCard({
  facts: { peer, identity, group, status, reason, isDormant, isReachable },
  way,
}: {
  facts: RemotePeerFacts;
  way: LinkDetails | undefined;
}) {
  const activity = usePeerActivity(isReachable ? peer : null);
  const isBridge = useSnapshot(({ groups }) =>
    groups?.value.neighbours.some(({ bridges }) => bridges.some(({ there }) => there === peer)),
  );
  return (
    <Card identity={identity} status={status} mark={isDormant ? '' : `of ${groupNameOf(group)}`}>
      <p className="sm">
        {reason}
        {isBridge ? ' This peer is a bridge between its group and this one.' : ''}
      </p>
      {isReachable ? (
        <dl className="facts">
          <RunningParts claimed={activity.running} />
          {activity.storageUsage === null ? null : (
            <div>
              <dt>Storage</dt>
              <dd>
                {bytes(activity.storageUsage.usedBytes)} in{' '}
                {plural(activity.storageUsage.objects, 'object')}
              </dd>
            </div>
          )}
          {!way?.route ? null : (
            <div>
              <dt>Link</dt>
              <dd>{routeLabels[way.route]}</dd>
            </div>
          )}
          <PeerServices key={peer} group={group} peer={peer} />
        </dl>
      ) : null}
    </Card>
  );
}

function Card({
  identity,
  status,
  mark,
  children,
}: {
  identity: string;
  status: PeerStatus;
  mark: string;
  children: ReactNode;
}) {
  const hasOwn = useSnapshot((snapshot) => snapshot.ownNames[identity] !== undefined);
  return (
    <section className="card stack peer-card" aria-label="Selected peer">
      <div className="between">
        <h2 className="peer-name">
          <PeerName identity={identity} />
          {mark === '' ? null : <span className="mute"> {mark}</span>}
        </h2>
        <Pill tone={status.tone}>{status.word}</Pill>
      </div>
      {children}
      <dl className="facts">
        {hasOwn ? (
          <div>
            <dt>Generated name</dt>
            <dd>{nameOf(identity)}</dd>
          </div>
        ) : null}
        <div>
          <dt>Key</dt>
          <dd className="key">{identity.match(/.{1,8}/g)?.join(' ')}</dd>
        </div>
      </dl>
    </section>
  );
}

const runsShown = 3;

/** Subscribes to the peer's activity while its card is open. */
function usePeerActivity(peer: string | null): PeerActivity {
  const { network } = useDeps();
  const [reported, setReported] = useState<{ peer: string; activity: PeerActivity }>();
  useEffect(
    () =>
      peer === null
        ? undefined
        : network.watchPeer(peer, (activity) => setReported({ peer, activity })),
    [network, peer],
  );
  return reported?.peer === peer ? reported.activity : { running: null, storageUsage: null };
}

function RunningParts({ claimed }: { claimed: PeerActivity['running'] }) {
  const running = claimed && [
    ...activeParts(claimed),
    ...claimed.filter(({ phase }) => phase === 'paused'),
  ];
  return (
    <div>
      <dt>Running</dt>
      <dd>
        {running === null ? (
          <span className="mute">loading</span>
        ) : running.length === 0 ? (
          claimed?.length ? (
            'about to start a part'
          ) : (
            'nothing now'
          )
        ) : (
          <ul className="plain">
            {running.slice(0, runsShown).map((run) => (
              <li key={run.record}>
                <JobLink job={run.job} />, {formatItemRange(run.range)}
                {run.phase === 'paused' ? ' (paused)' : run.throttled ? ' (throttled)' : ''}
              </li>
            ))}
            {running.length > runsShown ? (
              <li className="mute">and {plural(running.length - runsShown, 'more part')}</li>
            ) : null}
          </ul>
        )}
      </dd>
    </div>
  );
}
