// A peer's status as a label, a colour and a shape, so that no status is conveyed by colour alone.
import type { Running } from '../../protocol/contracts/executor.ts';
import type { MemberState, Neighbour } from '../../protocol/contracts/groups.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import {
  peerStateOf,
  type ObservedPeer,
  type PeerState,
} from '../../protocol/donors/peer-state.ts';
import type { Tone } from '../components/widgets.tsx';

/**
 * full: ready or computing; half: yielding to its user; hollow: not computing; doubt: not
 * responding.
 */
export type StatusShape = 'full' | 'half' | 'hollow' | 'doubt';

export interface PeerStatus {
  readonly word: string;
  readonly tone: Tone;
  readonly shape: StatusShape;
}

type Look = Omit<PeerStatus, 'word'>;
const active: Look = { tone: 'tide', shape: 'full' };
const yielding: Look = { tone: 'dusk', shape: 'half' };
const inactive: Look = { tone: 'mute', shape: 'hollow' };

const looks: Readonly<Record<PeerState, Look>> = {
  computing: active,
  'between parts': active,
  preparing: active,
  idle: active,
  finishing: yielding,
  throttled: yielding,
  cooling: yielding,
  'in use': yielding,
  paused: yielding,
  limited: yielding,
  asleep: inactive,
  'not donating': inactive,
  'just joined': inactive,
  storing: { tone: 'tide', shape: 'hollow' },
  'not responding': { tone: 'coral', shape: 'doubt' },
};

export const statusOfState = (state: PeerState): PeerStatus => ({ word: state, ...looks[state] });

export const peerStatusOf = (peer: ObservedPeer): PeerStatus => statusOfState(peerStateOf(peer));

/** Groups do not tell their neighbours whether a member is computing, or why it is limited. */
const remoteStatuses: Readonly<Record<MemberState, PeerStatus>> = {
  idle: { word: 'donating', ...active },
  cooling: statusOfState('cooling'),
  'in use': statusOfState('in use'),
  constrained: statusOfState('limited'),
  stopped: statusOfState('asleep'),
  off: statusOfState('not donating'),
  suspect: statusOfState('not responding'),
  unknown: statusOfState('just joined'),
};

/** The legend's entries. */
export const legendEntries: readonly (readonly [shape: StatusShape, tone: Tone, word: string])[] = [
  ['full', 'tide', 'computing or ready'],
  ['half', 'dusk', 'paused, in use or limited'],
  ['hollow', 'mute', 'not computing'],
  ['doubt', 'coral', 'not responding'],
];

/** The status of member `at` of another group, as that group reports it while it is reachable. */
export function remotePeerStatus(
  { up, states }: Pick<Neighbour, 'up' | 'states'>,
  at: number,
): PeerStatus {
  return remoteStatuses[up ? (states[at] ?? 'unknown') : 'suspect'];
}

/** The claimed parts that occupy a core, as opposed to those queued behind them. */
export const activeParts = (claimed: readonly Running[]): readonly Running[] =>
  claimed.filter(({ phase }) => phase === 'running' || phase === 'stopping');

/**
 * An offer's figures lag by a moment, so those of `claimed`, which the peer reports live, replace
 * them.
 */
export function withLiveWork(member: Member, claimed: readonly Running[] | null): Member {
  const { offer } = member;
  if (offer === null || claimed === null) return member;
  return {
    ...member,
    offer: {
      ...offer,
      sandbox: {
        ...offer.sandbox,
        workersRunning: activeParts(claimed).filter(({ throttled }) => !throttled).length,
        claimed: claimed.filter(({ phase }) => phase !== 'paused').length,
      },
    },
  };
}
