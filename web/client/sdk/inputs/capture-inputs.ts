// Fixes a job's inputs and options at the moment of the call, on the caller's side.
import { isResultsInput } from '../../api/data.ts';
import type { Inputs, JobSpec, ResultsInput } from '../../api/types.ts';
import { snapshot, snapshotEach } from '../lib/snapshot.ts';
import { inputsOf, listOf } from './input-forms.ts';

const handedOver = new WeakSet<readonly unknown[]>();

/** Declares that nobody will change this list or its items, which saves copying them. */
export function handOver<List extends readonly unknown[]>(items: List): List {
  handedOver.add(items);
  return items;
}

/** Returns inputs that the caller can no longer change. Invalid ones stay invalid. */
export function captureInputs(given: Inputs | readonly unknown[]): Inputs {
  const inputs = inputsOf(given);
  const raw: unknown = inputs;
  if (typeof raw !== 'object' || raw === null || Symbol.iterator in raw) return inputs;
  const items = listOf(inputs);
  if (items !== undefined)
    return { ...inputs, items: handedOver.has(items) ? items : handOver(snapshotEach(items)) };
  // A form's list of files is live, and cannot be copied property by property.
  if ('files' in inputs && typeof inputs.files === 'object' && 'length' in Object(inputs.files))
    return { ...inputs, files: Array.from(inputs.files) };
  return isResultsInput(inputs) ? { ...inputs } : snapshot(inputs);
}

/** Copies all options but the signal, which the caller must still be able to abort. */
export function captureOptions<Options extends Pick<JobSpec, 'signal'>>(options: Options): Options {
  const { signal: _, ...values } = options;
  return { ...options, ...snapshot(values) };
}

type InputsWithJob = ResultsInput & { readonly results: Exclude<ResultsInput['results'], string> };

/** Whether the inputs name an earlier job by its handle, which cannot be sent. */
export const hasJobHandle = (inputs: unknown): inputs is InputsWithJob =>
  isResultsInput(inputs) && 'ready' in Object(inputs.results);

/** Waits until the earlier job is submitted and has an id, and puts that in place of its handle. */
export async function withJobId(inputs: InputsWithJob): Promise<Inputs> {
  await inputs.results.ready;
  return { ...inputs, results: inputs.results.id };
}
