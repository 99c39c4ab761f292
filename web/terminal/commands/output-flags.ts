// How results are written.
import { UsageError, type Flags } from './definition.ts';

const forms = ['json', 'full', 'csv', 'stdout'] as const;
/** Values or whole results, one per line; a table; or what programs print. */
export type Form = (typeof forms)[number];

export interface OutputOptions {
  readonly form: Form;
  readonly formulaGuard: boolean;
  /** Where the files go that programs write. */
  readonly out: string | undefined;
}

export const outputFlags = {
  '--json': 'One value per line.',
  '--full': 'One result per line: { index, value | error, by, tookMs, logs }.',
  '--csv': "A table, once all is done: the items' columns, then those of the values.",
  '--no-formula-guard': 'No apostrophe before text that a spreadsheet would evaluate, such as =A1.',
  '--stdout': 'Raw output of compiled programs.',
  '--out <folder>': 'Save the files that programs write into their folder "out", in one folder per item.',
};

/** @throws UsageError */
export function formOf(flags: Flags, usual: Form): Form {
  const [form = usual, other] = forms.filter((name) => flags.has(name));
  if (other !== undefined) throw new UsageError(`Give either --${form} or --${other}.`);
  return form;
}

export const outputOf = (flags: Flags, usual: Form): OutputOptions => ({
  form: formOf(flags, usual),
  formulaGuard: !flags.has('no-formula-guard'),
  out: flags.last('out'),
});
