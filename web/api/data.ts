// The ways in which data is given to a job or an app.
import * as v from 'valibot';
import type { ObjectId } from '../kernel/lib/ids.ts';
import type { TableOptions } from '../text/table-options.ts';
import { isObject, type Domain } from './option.ts';

/** Refers to an object in the network. */
export interface ObjectRef {
  readonly object: ObjectId;
  readonly size: number;
  readonly name: string;
  readonly type: string;
}

/** A file as it is given: stored already, or still to be. */
export type SharedData = ObjectRef | Blob | Uint8Array | string;

export type Inputs =
  | { readonly range: readonly [first: number, end: number] }
  | { readonly items: readonly unknown[] }
  /** One item for each line of a text in UTF-8. */
  | { readonly lines: ObjectRef }
  | { readonly chunks: ObjectRef; readonly bytes: number }
  /**
   * One item for each row of a CSV or TSV, given as a file or as its text: an object by column, with numbers, texts, and null for an empty
   * cell.
   */
  | ({ readonly table: Blob | string | ObjectRef } & TableOptions)
  /** One item for each file. `input.files` of a form will do. */
  | { readonly files: ArrayLike<Blob> };

export const objectRefSchema = v.custom((given) => isObject(given) && 'object' in given);
/** Files and inputs are checked while they are stored, where the error can name the file or the item. */
export const dataSchema = v.unknown();
export const inputs: Domain = { schema: v.unknown(), expected: 'a list' };

export const filesByName: Domain = { schema: v.record(v.string(), dataSchema), expected: 'an object of files by name' };
export const code: Domain = {
  schema: v.union([v.string(), objectRefSchema]),
  expected: 'a function, its source as a string, or the reference that put() returned for it',
};
