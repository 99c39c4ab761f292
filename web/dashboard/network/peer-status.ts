// A peer's status as a label, a colour and a shape, so that no status is conveyed by colour alone.
import { groupStatsOf } from '../../kernel/protocol/contracts/census.ts';
import type { Running } from '../../kernel/protocol/contracts/executor.ts';
import type { MemberState, Neighbour } from '../../kernel/protocol/contracts/groups.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';
import { isStoreNode, type Offer } from '../../kernel/protocol/donors/offer.ts';
import { remoteReasonMessage } from '../../kernel/protocol/donors/idle-reasons.ts';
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

const statuses: Readonly<Record<MemberState, PeerStatus>> = {
  idle: { word: 'idle', tone: 'tide', shape: 'full' },
  cooling: { word: 'cooling', tone: 'dusk', shape: 'half' },
  'in use': { word: 'in use', tone: 'dusk', shape: 'half' },
  constrained: { word: 'limited', tone: 'dusk', shape: 'half' },
  stopped: { word: 'asleep', tone: 'mute', shape: 'hollow' },
  off: { word: 'not donating', tone: 'mute', shape: 'hollow' },
  suspect: { word: 'not responding', tone: 'coral', shape: 'doubt' },
  unknown: { word: 'just joined', tone: 'mute', shape: 'hollow' },
};

/** The legend's entries. */
export const legendEntries: readonly (readonly [shape: StatusShape, tone: Tone, word: string])[] = [
  ['full', 'tide', 'computing or ready'],
  ['half', 'dusk', 'in use or busy'],
  ['hollow', 'mute', 'not computing'],
  ['doubt', 'coral', 'not responding'],
];

/** The status of member `at` of another group, as that group reports it while it is reachable. */
export function remotePeerStatus(
  { up, states }: Pick<Neighbour, 'up' | 'states'>,
  at: number,
): PeerStatus {
  const state = up ? (states[at] ?? 'unknown') : 'suspect';
  // Groups do not report whether a member is actually computing.
  return state === 'idle' ? { ...statuses.idle, word: 'donating' } : statuses[state];
}

/** The status of an identity, if it is in this group. */
export function peerStatusOfIdentity(
  identity: string,
  members: readonly Member[],
): PeerStatus | undefined {
  const theirs = members.filter((each) => each.identity === identity);
  // Only one tab of a browser donates; the others just watch.
  const member = theirs.find(({ offer }) => offer !== null && offer.state !== 'off') ?? theirs[0];
  return member && peerStatusOf(member);
}

export function peerStatusOf({ status, offer }: Pick<Member, 'status' | 'offer'>): PeerStatus {
  if (status === 'suspect') return statuses.suspect;
  if (offer === null) return statuses.unknown;
  if (isStoreNode(offer)) return { word: 'storing', tone: 'tide', shape: 'hollow' };
  if (offer.state === 'stopped' && offer.sandbox.workersRunning > 0)
    return { word: 'finishing', tone: 'dusk', shape: 'half' };
  // A machine that does not donate may compute its user's own job.
  const work = offer.state === 'idle' || offer.state === 'off' ? workOf(offer) : undefined;
  if (work === 'throttled') return { ...statuses.constrained, word: work };
  return work === undefined ? statuses[offer.state] : { ...statuses.idle, word: work };
}

const workMessages = {
  computing: 'That tab is left alone, so it is computing.',
  throttled: remoteReasonMessage('yielding'),
  'between parts': 'That tab has just finished a part.',
  preparing: 'That tab is preparing to compute.',
};

/** An offer is a sample, which may fall between two parts. Its rate covers the last seconds. */
function workOf({ reason, sandbox }: Offer): keyof typeof workMessages | undefined {
  const { workersAllowed, workersRunning, claimed, itemsPerSecond } = sandbox;
  if (workersRunning > 0) return 'computing';
  if (workersAllowed === 0) return undefined;
  if (claimed > 0 && reason === 'yielding') return 'throttled';
  if (itemsPerSecond > 0) return 'between parts';
  return claimed > 0 ? 'preparing' : undefined;
}

/** Whether the member computes, apart from the breaks between its parts. */
export function isWorking({ offer }: Pick<Member, 'offer'>): boolean {
  const work = offer && workOf(offer);
  return work === 'computing' || work === 'between parts';
}

export function describePeerStatus({ status, offer }: Pick<Member, 'status' | 'offer'>): string {
  if (status === 'suspect')
    return 'This peer is not responding. Its work is reassigned if it stays silent.';
  if (offer === null) return 'This peer has just joined and has not yet reported what it offers.';
  if (offer.reason !== '') return remoteReasonMessage(offer.reason);
  const work = workOf(offer);
  return work === undefined ? 'That tab is left alone, and ready for work.' : workMessages[work];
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

/** '2 / 4': busy cores out of those offered. */
export function coresLabel(member: Pick<Member, 'status' | 'offer'>): string {
  const { donors, busy, cores } = groupStatsOf([member], 0);
  return donors === 0 ? '–' : `${busy} / ${cores}`;
}
