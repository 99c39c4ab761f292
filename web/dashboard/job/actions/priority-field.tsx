import { useState } from 'react';
import type { Job } from '../../../client/api/types.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { useCommand, useJobSummary } from '../../shell/deps.ts';

const priorities = [
  [10, 'before my other jobs'],
  [0, 'in submission order'],
  [-10, 'after my other jobs'],
] as const;

/** Shows a choice until the job's summary has it or it is refused, so that it never springs back. */
export function PriorityField({ job }: { job: Job }) {
  const saved = useJobSummary(job.id)?.priority ?? 0;
  const { run, busy, error } = useCommand();
  const [chosen, setChosen] = useState<number>();
  if (chosen !== undefined && !busy && (chosen === saved || error !== '')) setChosen(undefined);
  const priority = chosen ?? saved;
  const choose = (value: number) => {
    setChosen(value);
    run(() => job.setPriority(value));
  };
  return (
    <>
      <label className="menu-item">
        Run{' '}
        <select
          value={String(priority)}
          disabled={hasEnded(job)}
          onChange={(event) => choose(Number(event.target.value))}
        >
          {priorities.some(([value]) => value === priority) ? null : (
            <option value={String(priority)}>with priority {priority}</option>
          )}
          {priorities.map(([value, label]) => (
            <option key={value} value={String(value)}>
              {label}
            </option>
          ))}
        </select>
      </label>
      {error === '' ? null : <p className="sm wrong">{error}</p>}
    </>
  );
}
