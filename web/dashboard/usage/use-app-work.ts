import { useCallback } from 'react';
import type { UsageRow } from '../../client/api/usage-types.ts';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { usePolled } from '../shell/use-polled.ts';

/** A statement may have to be fetched from other tabs, so it is read rarely. */
const pollEveryMs = 60_000;

/** The apps whose calls this identity has answered. Only jobs leave receipts. */
export function useAppWork(): readonly UsageRow[] {
  const { lull } = useDeps();
  const self = useSnapshot((snapshot) => snapshot.self?.identity);
  const load = useCallback(async () => {
    if (self === undefined) return [];
    const { rows } = await lull.usage({ by: 'job', donor: self });
    return rows.filter(({ kind }) => kind === 'app');
  }, [lull, self]);
  return usePolled(load, pollEveryMs).value ?? [];
}
