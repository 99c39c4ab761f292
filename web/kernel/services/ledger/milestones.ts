// Picks the events that a job's timeline needs besides results and leases.
import type { Milestone } from '../../../protocol/contracts/ledger.ts';
import type { LedgerEvent } from '../../../protocol/jobs/ledger-event.ts';
import type { JobLog } from './storage/job-log.ts';

const eventsPerPage = 1_024;

export function milestonesOf(log: JobLog, from: number): { milestones: Milestone[]; next: number } {
  const page = [...log.events(from, eventsPerPage)];
  return {
    milestones: page.flatMap(({ event }) => milestoneOf(event) ?? []),
    next: from + page.length,
  };
}

function milestoneOf({ actor, at, body }: LedgerEvent): Milestone | undefined {
  if (body.kind === 'interrupted') return { kind: 'interrupted', at, actor, ranMs: body.ranMs };
  if (body.kind !== 'setting') return undefined;
  if (body.append) return { kind: 'appended', at, first: body.append.first };
  if (body.round) return { kind: 'retried', at, round: body.round.round };
  return body.paused === undefined ? undefined : { kind: body.paused ? 'paused' : 'resumed', at };
}
