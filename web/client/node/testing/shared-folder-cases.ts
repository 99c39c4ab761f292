// The cases that every client passes. web/python/tests/test_shared_files.py reads them too.
import { readFileSync } from 'node:fs';

/** Where clients differ, because their users' programs may depend on it. */
export type Trait = 'mirrors' | 'prefixes';

export interface SharingCase {
  readonly name: string;
  readonly if?: Trait;
  readonly unless?: Trait;
  readonly cwd?: string;
  readonly shared: string[] | Record<string, string>;
  readonly sent?: readonly string[];
  /** A part of each warning, in order. */
  readonly says?: readonly string[];
  readonly error?: string;
}

export const table = JSON.parse(
  readFileSync(`${import.meta.dirname}/shared-folder-cases.json`, 'utf8'),
) as {
  files: string[];
  links: Record<string, string>;
  cases: SharingCase[];
};

export const casesFor = (...traits: Trait[]): SharingCase[] =>
  table.cases.filter(
    (each) =>
      (!each.if || traits.includes(each.if)) && !(each.unless && traits.includes(each.unless)),
  );
