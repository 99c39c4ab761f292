// A peer's status as a label, a colour and a shape, so that no status is conveyed by colour alone.
import { groupStatsOf } from '../../kernel/protocol/census.ts';
import type { Running } from '../../kernel/protocol/contracts/executor.ts';
import type { MemberState, Neighbour } from '../../kernel/protocol/contracts/groups.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';
import { isStoreNode } from '../../kernel/protocol/offer.ts';
import { reasonThere } from '../../kernel/protocol/reasons.ts';
import type { Tone } from '../pieces/pieces.tsx';

/** full: ready or computing; half: yielding to its user; hollow: not computing; doubt: not responding. */
export type Shape = 'full' | 'half' | 'hollow' | 'doubt';

export interface Standing {
  readonly word: string;
  readonly tone: Tone;
  readonly shape: Shape;
}

const standings: Readonly<Record<MemberState, Standing>> = {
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
export const shapes: readonly (readonly [shape: Shape, tone: Tone, word: string])[] = [
  ['full', 'tide', 'computing or ready'],
  ['half', 'dusk', 'in use'],
  ['hollow', 'mute', 'not computing'],
  ['doubt', 'coral', 'not responding'],
];

/** The status of member `at` of another group, as that group reports it while it is reachable. */
export function standingThere({ up, states }: Pick<Neighbour, 'up' | 'states'>, at: number): Standing {
  const state = up ? (states[at] ?? 'unknown') : 'suspect';
  // Groups do not report whether a member is actually computing.
  return state === 'idle' ? { ...standings.idle, word: 'donating' } : standings[state];
}

/** The status of an identity, if it is in this group. */
export function standingOf(identity: string, members: readonly Member[]): Standing | undefined {
  const theirs = members.filter((each) => each.identity === identity);
  // Only one tab of a browser donates; the others just watch.
  const member = theirs.find(({ offer }) => offer !== null && offer.state !== 'off') ?? theirs[0];
  return member && standing(member);
}

export function standing({ status, offer }: Pick<Member, 'status' | 'offer'>): Standing {
  if (status === 'suspect') return standings.suspect;
  if (offer === null) return standings.unknown;
  if (isStoreNode(offer)) return { word: 'storing', tone: 'tide', shape: 'hollow' };
  if (offer.state === 'stopped' && offer.sandbox.workersRunning > 0) return { word: 'finishing', tone: 'dusk', shape: 'half' };
  return offer.state === 'idle' && offer.sandbox.workersRunning > 0 ? { ...standings.idle, word: 'computing' } : standings[offer.state];
}

export function sentenceFor({ status, offer }: Pick<Member, 'status' | 'offer'>): string {
  if (status === 'suspect') return 'This peer is not responding. Its work is reassigned if it stays silent.';
  if (offer === null) return 'This peer has just joined and has not yet reported what it offers.';
  if (offer.reason !== '') return reasonThere(offer.reason);
  return offer.sandbox.workersRunning > 0
    ? 'Nobody is using that machine, so it is computing.'
    : 'Nobody is using that machine: it is ready for work.';
}

/** The claimed parts that occupy a core, as opposed to those queued behind them. */
export const atWork = (claimed: readonly Running[]): readonly Running[] =>
  claimed.filter(({ phase }) => phase === 'running' || phase === 'stopping');

/** An offer's figures lag by a moment, so those of `claimed`, which the peer reports live, replace them. */
export function withLiveWork(member: Member, claimed: readonly Running[] | null): Member {
  const { offer } = member;
  if (offer === null || claimed === null) return member;
  return { ...member, offer: { ...offer, sandbox: { ...offer.sandbox, workersRunning: atWork(claimed).length, claimed: claimed.length } } };
}

/** '2 / 4': busy cores out of those offered. */
export function coresLabel(member: Pick<Member, 'status' | 'offer'>): string {
  const { donors, busy, cores } = groupStatsOf([member], 0);
  return donors === 0 ? '–' : `${busy} / ${cores}`;
}
