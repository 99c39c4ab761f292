import { useRef, useState } from 'react';
import type { Limits } from '../../protocol/contracts/resources.ts';
import { useCommand, useDeps } from './deps.ts';

interface Edits {
  readonly changes: Partial<Limits>;
  /** Set once the kernel has replied: the snapshot's limits at that time, which may be older. */
  readonly outdated?: Limits | undefined;
}

/**
 * The donor's limits, with the changes that the snapshot does not have yet. A control therefore
 * never springs back, and a quick second change builds on the first.
 */
export function useEditedLimits(saved: Limits) {
  const { donor, snapshots } = useDeps();
  const { run, error } = useCommand();
  const [edits, setEdits] = useState<Edits>();
  const latest = useRef<Edits>(undefined);
  const unseen = edits && (edits.outdated ?? saved) === saved ? edits.changes : {};
  const change = (limit: Partial<Limits>) => {
    const sent = { changes: { ...unseen, ...limit } };
    const settle = (next: Edits | undefined) => latest.current === sent && setEdits(next);
    latest.current = sent;
    setEdits(sent);
    run(async () => {
      try {
        await donor.limit(limit);
        settle({ ...sent, outdated: snapshots.getState().resources?.value.limits });
      } catch (refusal) {
        settle(undefined);
        throw refusal;
      }
    });
  };
  return { limits: { ...saved, ...unseen }, change, error };
}
