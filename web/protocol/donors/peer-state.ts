// Says in a word or two what a peer is doing. The pages, the SDK and the command line all use it.
import { remoteReasonMessage } from './idle-reasons.ts';
import { storeNodeReason, type Offer } from './offer.ts';

export const peerStates = [
  'computing',
  'between parts',
  'preparing',
  'finishing',
  'throttled',
  'idle',
  'cooling',
  'in use',
  'paused',
  'limited',
  'asleep',
  'storing',
  'not donating',
  'not responding',
  'just joined',
] as const;
export type PeerState = (typeof peerStates)[number];

/** The part of an offer that tells what a peer computes. */
export type Workload = Pick<Offer, 'state' | 'reason' | 'sandbox'>;

export interface ObservedPeer {
  readonly status: 'alive' | 'suspect';
  readonly offer: Workload | null;
}

const statesWithoutWork = {
  idle: 'idle',
  cooling: 'cooling',
  'in use': 'in use',
  constrained: 'limited',
  stopped: 'asleep',
  off: 'not donating',
} as const satisfies Record<Offer['state'], PeerState>;

const workMessages = {
  computing: 'That tab is left alone, so it is computing.',
  throttled: remoteReasonMessage('yielding'),
  'between parts': 'That tab has just finished a part.',
  preparing: 'That tab is preparing to compute.',
};

/**
 * Returns the work that an offer shows. An offer is a sample, which may fall between two parts, but
 * its rate covers the last seconds.
 */
function workOf({ reason, sandbox }: Workload): keyof typeof workMessages | undefined {
  const { workersAllowed, workersRunning, claimed, itemsPerSecond } = sandbox;
  if (workersRunning > 0) return 'computing';
  if (workersAllowed === 0) return undefined;
  if (claimed > 0 && reason === 'yielding') return 'throttled';
  if (itemsPerSecond > 0) return 'between parts';
  return claimed > 0 ? 'preparing' : undefined;
}

export function peerStateOf({ status, offer }: ObservedPeer): PeerState {
  if (status === 'suspect') return 'not responding';
  if (offer === null) return 'just joined';
  if (offer.reason === storeNodeReason) return 'storing';
  if (offer.state === 'stopped' && offer.sandbox.workersRunning > 0) return 'finishing';
  // A machine that does not donate may compute its user's own job.
  const work = offer.state === 'idle' || offer.state === 'off' ? workOf(offer) : undefined;
  return work ?? (offer.reason === 'paused' ? 'paused' : statesWithoutWork[offer.state]);
}

/** Whether the peer computes, apart from the breaks between its parts. */
export function isWorking({ offer }: Pick<ObservedPeer, 'offer'>): boolean {
  const work = offer && workOf(offer);
  return work === 'computing' || work === 'between parts';
}

/** Safari runs no WebAssembly, and so no Python, until its user allows it. */
export const runsOnlyJavaScript = ({ offer }: Pick<ObservedPeer, 'offer'>): boolean =>
  offer?.sandbox.webKit === 'only-javascript';

/** Explains the peer's state in a sentence. */
export function describePeerState({ status, offer }: ObservedPeer): string {
  if (status === 'suspect')
    return 'This peer is not responding. Its work is reassigned if it stays silent.';
  if (offer === null) return 'This peer has just joined and has not yet reported what it offers.';
  if (offer.reason !== '') return remoteReasonMessage(offer.reason);
  const work = workOf(offer);
  if (work !== undefined) return workMessages[work];
  return runsOnlyJavaScript({ offer })
    ? 'That tab runs only JavaScript, not Python or compiled programs.'
    : 'That tab is left alone, and ready for work.';
}
