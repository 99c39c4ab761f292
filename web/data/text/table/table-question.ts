import type { TableOptions } from './options.ts';

/** An ambiguity in the table. `choices[0]` applies until the user answers. */
export interface TableQuestion {
  readonly option: Exclude<keyof TableOptions, 'types'>;
  readonly message: string;
  readonly choices: readonly {
    readonly value: string | number | true | readonly number[];
    readonly words: string;
  }[];
}
