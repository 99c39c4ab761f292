// The forms in which callers pass a list of items. They may come from untyped code.
import type { Inputs } from '../../api/types.ts';

export const inputsOf = (inputs: Inputs | readonly unknown[]): Inputs =>
  Array.isArray(inputs) ? { items: inputs as readonly unknown[] } : (inputs as Inputs);

/** Undefined unless the inputs are a valid list. */
export function listOf(inputs: Inputs): readonly unknown[] | undefined {
  const items = (inputs as { items?: unknown } | null | undefined)?.items;
  return Array.isArray(items) ? items : undefined;
}
