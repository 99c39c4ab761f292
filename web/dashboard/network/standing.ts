// What a tab is up to, in the words and the shape of the Network page: no state is told by colour alone.
import { groupStatsOf } from '../../kernel/protocol/census.ts';
import type { Running } from '../../kernel/protocol/contracts/executor.ts';
import type { MemberState, Neighbour } from '../../kernel/protocol/contracts/groups.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';
import { isStoreNode } from '../../kernel/protocol/offer.ts';
import { reasonThere } from '../../kernel/protocol/reasons.ts';
import type { Tone } from '../pieces/pieces.tsx';

/** full: ready or at work; half: its person comes first now; hollow: computes nothing; doubt: does not answer. */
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
  constrained: { word: 'held back', tone: 'dusk', shape: 'half' },
  stopped: { word: 'asleep', tone: 'mute', shape: 'hollow' },
  off: { word: 'not donating', tone: 'mute', shape: 'hollow' },
  suspect: { word: 'not answering', tone: 'coral', shape: 'doubt' },
  unknown: { word: 'just joined', tone: 'mute', shape: 'hollow' },
};

/** The shapes with a word each, for the legend. */
export const shapes: readonly (readonly [shape: Shape, tone: Tone, word: string])[] = [
  ['full', 'tide', 'computes, or may'],
  ['half', 'dusk', 'in use'],
  ['hollow', 'mute', 'computes nothing'],
  ['doubt', 'coral', 'does not answer'],
];

/** Of the tab at that place of another group: what its group said of it, while that one is heard. */
export function standingThere({ up, states }: Pick<Neighbour, 'up' | 'states'>, at: number): Standing {
  const state = up ? (states[at] ?? 'unknown') : 'suspect';
  // Whether it has anything to compute is not told.
  return state === 'idle' ? { ...standings.idle, word: 'donating' } : standings[state];
}

/** Of whoever has that identity, if they are in this group. */
export function standingOf(identity: string, members: readonly Member[]): Standing | undefined {
  const theirs = members.filter((each) => each.identity === identity);
  // Of several tabs of one browser one gives, and the others only watch.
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
  if (status === 'suspect') return 'It has not answered for a moment. Its work is given to others if it stays silent.';
  if (offer === null) return 'It joined just now and has not said yet what it offers.';
  if (offer.reason !== '') return reasonThere(offer.reason);
  return offer.sandbox.workersRunning > 0
    ? 'Nobody is using that machine, so it computes.'
    : 'Nobody is using that machine: it is ready for work.';
}

/** Of the parts that a tab has claimed those that have a core: the next ones wait there already. */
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
