// The forms in which callers pass a job's input. They may come from untyped code.
import type { Inputs } from '../../api/types.ts';
import { refuseUnknown } from '../option-names.ts';

/** The names of each form, its own first. A table and an earlier job's results check theirs. */
const forms = [['range'], ['items'], ['files'], ['lines'], ['chunks', 'bytes'], ['job', 'failed']];

export const inputsOf = (inputs: Inputs | readonly unknown[]): Inputs =>
  Array.isArray(inputs) ? { items: inputs as readonly unknown[] } : (inputs as Inputs);

/** Undefined unless the inputs are a valid list. */
export function listOf(inputs: Inputs): readonly unknown[] | undefined {
  const items = (inputs as { items?: unknown } | null | undefined)?.items;
  return Array.isArray(items) ? items : undefined;
}

/** @throws LullError 'bad-input' for a name that does not belong to the inputs' form */
export function checkInputNames(inputs: unknown): void {
  const names = forms.find(([form]) => Object(inputs)[form!] !== undefined);
  if (names !== undefined) refuseUnknown(inputs, names);
}
