// Two groups may be linked by several bridges. This picks the active one; the others are spares.
import type { PeerId } from '../ids.ts';

interface Pair {
  readonly here: PeerId;
  readonly there: PeerId;
}

const key = ({ here, there }: Pair) => (here < there ? `${here}${there}` : `${there}${here}`);

/**
 * The bridge that both groups choose, from whichever side they look at it; undefined if there is
 * none.
 */
export function activeBridgeOf<P extends Pair>(bridges: readonly P[]): P | undefined {
  return bridges.reduce<P | undefined>(
    (best, pair) => (best === undefined || key(pair) < key(best) ? pair : best),
    undefined,
  );
}
