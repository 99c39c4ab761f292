// Collects the code that reaches a pool's job with its calls, for people who review it.
import { codeOfCall } from '../../../data/values/python/call-code.ts';
import { subtract } from '../../../lib/collections/range-list.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Bus } from '../../../platform/service.ts';
import { batchesOf, joinerOf, storedItems } from './stored-inputs.ts';

export interface CallCode {
  readonly texts: readonly string[];
  /** Whether some calls that are still stored could not be read. */
  readonly isPartial: boolean;
}

/** Returns a function that reads the batches which are new, and keeps what it has read. */
export function callCodeReader(bus: () => Bus): (job: JobSummary) => Promise<CallCode> {
  const texts = new Set<string>();
  const read = new Set<string | null>();
  return async ({ id, manifest, items, release }) => {
    const join = joinerOf(bus(), id, manifest);
    let isPartial = false;
    for (const batch of await batchesOf(bus(), id, manifest, [0, items])) {
      const { first, input } = batch;
      // The calls of one batch bring the same code, so one that is still stored will do.
      const end = subtract([[first, first + input.items]], release?.received ?? []).at(-1)?.[1];
      if (end === undefined || read.has(batch.batch)) continue;
      try {
        for await (const item of storedItems(bus(), join, batch, [[end - 1, end]]))
          for (const text of 'encoded' in item ? codeOfCall(item.encoded) : []) texts.add(text);
        read.add(batch.batch);
      } catch {
        isPartial = true;
      }
    }
    return { texts: [...texts], isPartial };
  };
}
