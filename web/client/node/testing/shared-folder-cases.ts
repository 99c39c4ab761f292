// The cases that every client passes. web/python/tests/test_shared_files.py reads them too.
import { readFileSync } from 'node:fs';

/** Where clients differ, because their users' programs may depend on it. */
export type Trait = 'sendsHidden' | 'mirrors' | 'prefixes';

export interface SharingCase {
  readonly name: string;
  readonly if?: Trait;
  readonly unless?: Trait;
  readonly cwd?: string;
  /** LULL_HIDDEN_FILES. */
  readonly setting?: string;
  /** What the user would reply. Without it, there is no terminal. */
  readonly answer?: 'y' | 'n';
  readonly shared: string[] | Record<string, string>;
  readonly sent?: readonly string[];
  /** A part of each question and warning, in order. */
  readonly says?: readonly string[];
  readonly error?: string;
}

/** A file that a donor returns to a folder with `executables`. What is written is never executable. */
export interface OutputCase {
  readonly path: string;
  /** screened: refused in the user's own folders, but written to the one that `--out` gives an item. */
  readonly is: 'written' | 'screened' | 'refused';
}

export const table = JSON.parse(
  readFileSync(`${import.meta.dirname}/shared-folder-cases.json`, 'utf8'),
) as {
  files: string[];
  links: Record<string, string>;
  cases: SharingCase[];
  executables: string[];
  outputs: OutputCase[];
};

export const casesFor = (...traits: Trait[]): SharingCase[] =>
  table.cases.filter(
    (each) =>
      (!each.if || traits.includes(each.if)) && !(each.unless && traits.includes(each.unless)),
  );
