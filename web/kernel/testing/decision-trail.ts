// The latest scheduling decisions of all kernels in this thread, which a failed test prints.
import type { JobId } from '../../lib/ids.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import {
  describeDecision,
  type SchedulingDecision,
} from '../../protocol/jobs/scheduling-decisions.ts';

interface Entry {
  readonly at: number;
  readonly tab: string;
  readonly identity: string;
  readonly job: JobId;
  readonly decision: SchedulingDecision;
}

const entriesMax = 60;
const entries: Entry[] = [];

export function recordDecision(entry: Entry): void {
  if (entries.push(entry) > entriesMax) entries.shift();
}

/** Returns them as lines, and forgets them. */
export const takeDecisions = (): string[] =>
  entries.splice(0).map(({ at, tab, identity, job, decision }) => {
    const text = describeDecision(decision, decision.donor && nameOf(decision.donor));
    return `${at.toFixed(0)} ms, job ${job.slice(0, 8)}: ${nameOf(identity)} (${tab}) ${text}`;
  });
