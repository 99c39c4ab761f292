// Looks up which items of a claimed part are still undecided in the local ledger.
import { ledgerContract, type LongItem } from '../../protocol/contracts/ledger.ts';
import type { Claim } from '../../protocol/contracts/queue.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { Bus } from '../../service.ts';
import type { Undecided } from './steward.ts';

export const piecesMax = 1_024;

export interface Left {
  readonly pieces: Undecided[];
  /** The items that were interrupted repeatedly. */
  readonly long: readonly LongItem[];
}

export async function undecidedOf(bus: Bus, { job, range }: Claim): Promise<Left | undefined> {
  const reply = await bus.ask(ledgerContract, 'decisions', 'lookup', {
    job,
    from: range[0],
    end: range[1],
    max: piecesMax,
    scope: 'runnable',
  });
  if (!reply.ok) return undefined;
  // Clipped, because the ledger may return a whole undecided span that only touches the range.
  const { undecided, long } = reply.value.body;
  const pieces = undecided.flatMap((piece) => {
    const [first, end]: Range = [Math.max(piece.range[0], range[0]), Math.min(piece.range[1], range[1])];
    return first < end ? [{ ...piece, range: [first, end] as Range }] : [];
  });
  return { pieces, long };
}
