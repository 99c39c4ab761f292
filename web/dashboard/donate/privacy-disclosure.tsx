// Lists everything that other tabs can learn about a donor.
import type { Offer } from '../../kernel/protocol/donors/offer.ts';

type Nested = 'machine' | 'sandbox' | 'storage';
type OfferField = Exclude<keyof Offer, Nested> | { [Part in Nested]: keyof Offer[Part] }[Nested];

const machine =
  'How many cores and how much memory this machine has, and how much storage you donate and others use.';
const state =
  'Whether Lull may run, or why not: somebody is at the machine, it is busy or on battery, or one of your limits applies.';
const work =
  'How many cores it offers and uses, how fast they are, and how long you usually stay away.';

/** A new field of the offer does not compile until it is disclosed here. */
const disclosures: Record<OfferField, string> = {
  cores: machine,
  memoryMiB: machine,
  keeps: machine,
  usedMiB: machine,
  evictableMiB: machine,
  allowedMiB: machine,
  state,
  reason: state,
  workersAllowed: work,
  workersRunning: work,
  claimed: work,
  itemsPerSecond: work,
  stretchSeconds: work,
};

export function PrivacyDisclosure() {
  return (
    <ul>
      <li>This browser’s public key and two-word name, and any name or team that you choose.</li>
      {[...new Set(Object.values(disclosures))].map((message) => (
        <li key={message}>{message}</li>
      ))}
      <li>Which jobs, apps and data it computes, stores or declines, and when.</li>
    </ul>
  );
}
