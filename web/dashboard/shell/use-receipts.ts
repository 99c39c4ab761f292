import { useCallback } from 'react';
import { usePolled, type Polled } from './use-polled.ts';
import { useDeps, useSnapshot } from './deps.ts';
import type { Receipt } from '../sources/donor-source.ts';

/** This machine's receipts, and when they were fetched. */
export function useReceipts(): Polled<{
  readonly receipts: readonly Receipt[];
  readonly at: number;
}> {
  const { donor } = useDeps();
  const started = useSnapshot(({ self }) => self !== null);
  // A touch stops the work, and the donor then expects its receipts.
  const stopped = useSnapshot(({ running }) => running.value.length === 0);
  const load = useCallback(async () => {
    // Polled again once the kernel has started.
    if (!started) return new Promise<never>(() => undefined);
    return { receipts: await donor.receipts(), at: Date.now() };
    // oxlint-disable-next-line react/exhaustive-deps -- stopping triggers a refresh
  }, [donor, started, stopped]);
  return usePolled(load, 3_000);
}
