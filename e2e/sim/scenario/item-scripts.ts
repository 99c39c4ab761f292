// Scripts the inputs, durations and results of simulated items, independent of where and when they
// run.
import { equalBytes } from '../../../web/lib/bytes/bytes.ts';
import type { SandboxSpan } from '../../../web/protocol/sandbox/sandbox-types.ts';
import {
  chainResultOf,
  type Chain,
  type Scripted,
} from '../../../web/kernel/testing/scripted-sandbox.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import { longItemMs, sourceItemBytesMin, stoppableItemMs, type JobPlan } from './plan.ts';
import type { SimJob } from './sim-job.ts';

export const jobOffsetOf = (job: number) => (job + 1) * 1_000_000;
export const expectedValueOf = (job: Pick<SimJob, 'number' | 'plan'>, index: number) =>
  job.plan.saves ? chainResultOf(chainOf(job, index)) : `${job.number}:${index * index}`;
/** No two items share a state. */
const chainOf = ({ number, plan }: Pick<SimJob, 'number' | 'plan'>, index: number): Chain => {
  const steps = 20;
  const longMs = plan.stoppable ? stoppableItemMs : longItemMs;
  return {
    steps,
    stepMs: (index === 0 ? longMs : plan.itemMs) / steps,
    seed: number * 10_000 + index,
  };
};
export const durationOf = ({ itemMs }: JobPlan, index: number): number =>
  itemMs * (0.5 + ((index * 7) % 11) / 10);
const messageOf = (index: number) => `item ${index} throws`;

/** The number of items at submission, before any append. */
export const initialItemsOf = ({ items, appends }: JobPlan) =>
  items - appends.reduce((sum, more) => sum + more, 0);

/**
 * The job's input object. Each item holds the job number, its own index in two bytes, and random
 * bytes.
 */
export function sourceBytes(seed: string, job: number, plan: JobPlan): Uint8Array {
  const itemBytes = plan.source?.itemBytes ?? sourceItemBytesMin;
  const items = initialItemsOf(plan);
  const bytes = seededRandom(`${seed} source ${job}`).bytes(items * itemBytes);
  for (let index = 0; index < items; index++)
    bytes.set([job, index >> 8, index & 255], index * itemBytes);
  return bytes;
}

/** An item that receives the wrong input bytes returns a value that no check expects. */
export function itemScriptOf(
  jobs: readonly SimJob[],
  liar?: number,
  onWrong?: (job: SimJob, index: number, tab: number) => void,
): (index: number, span: SandboxSpan, tab: number) => Scripted {
  const random = seededRandom('flakes');
  return (index, span, tab) => {
    const bytes = bytesOf(index, span);
    const job = jobs[bytes === undefined ? Math.round(span.offset / 1_000_000) - 1 : bytes[0]!];
    if (job === undefined) return { ms: 1, value: null };
    const { plan, source } = job;
    const itemBytes = plan.source?.itemBytes ?? 0;
    if (
      bytes !== undefined &&
      !equalBytes(
        bytes,
        source?.subarray(index * itemBytes, (index + 1) * itemBytes) ?? new Uint8Array(0),
      )
    )
      return { ms: 1, value: 'not its own bytes' };
    if (plan.hangs.has(index)) return 'hang';
    const ms = durationOf(plan, index);
    if (plan.throws.has(index)) return { ms, error: messageOf(index) };
    // An adaptive job lets some lies through by design.
    const redundancy = plan.shardable?.redundancy ?? 1;
    const lies = tab === liar && redundancy !== 1 && redundancy !== 'adaptive';
    if (
      lies ||
      (plan.flaky && (plan.flaky.unsteady.has(index) || random.fraction() < plan.flaky.share))
    ) {
      onWrong?.(job, index, tab);
      return { ms, value: lies ? 'a lie' : random.fraction() };
    }
    return plan.saves ? chainOf(job, index) : { ms, value: expectedValueOf(job, index) };
  };
}

/** The item's input bytes; undefined for a range input. */
function bytesOf(index: number, { first, inputs }: SandboxSpan): Uint8Array | undefined {
  if (inputs.kind === 'range') return undefined;
  const at = index - first;
  return inputs.bytes.subarray(at === 0 ? 0 : inputs.ends[at - 1], inputs.ends[at]);
}
