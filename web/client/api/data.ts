// Types and schemas of the data that a job or an app takes: inputs, files and code.
import * as v from 'valibot';
import type { ObjectId } from '../../lib/ids.ts';
import type { TableOptions } from '../../data/text/table/options.ts';
import { isObject, type OptionDomain } from './option.ts';

/** Refers to an object in the network. */
export interface ObjectRef {
  readonly object: ObjectId;
  readonly size: number;
  readonly name: string;
  readonly type: string;
}

/** A file's contents, or a reference to an object that is already stored. */
export type SharedData = ObjectRef | Blob | Uint8Array | string;

/** The input of an earlier job. */
export interface EarlierInput {
  readonly job: string;
  /**
   * Computes only the items that did not succeed in that job, which must be yours and have ended.
   * They keep their indices and random numbers, and the new job's results include the earlier ones.
   */
  readonly failed?: boolean;
}

export const isEarlierInput = (inputs: unknown): inputs is EarlierInput =>
  isObject(inputs) && 'job' in inputs;

/** One item for each result of an earlier job, in its order. The new job starts once that has ended. */
export interface ResultsInput<Value = unknown> {
  /** The earlier job, or its id. */
  readonly results:
    | string
    | { readonly id: string; readonly ready: Promise<void>; values(): Promise<Value[]> };
  /**
   * What to do if items of the earlier job have failed or have no result. 'skip' leaves them out,
   * and the new job's `notes` say which. Default: 'refuse'.
   */
  readonly failed?: 'refuse' | 'skip';
}

export const isResultsInput = (inputs: unknown): inputs is ResultsInput =>
  isObject(inputs) && 'results' in inputs;

export type Inputs =
  | EarlierInput
  | ResultsInput
  | { readonly range: readonly [first: number, end: number] }
  | { readonly items: readonly unknown[] }
  /** One item for each line of a text in UTF-8. */
  | { readonly lines: Blob | ObjectRef }
  | { readonly chunks: Blob | ObjectRef; readonly bytes: number }
  /**
   * One item for each row of a CSV or TSV, passed as a file or as text. An item is an object keyed
   * by column name, with numbers, strings, and null for an empty cell.
   */
  | ({ readonly table: Blob | string | ObjectRef } & TableOptions)
  /** One item for each file. Accepts `input.files` of a form. */
  | { readonly files: ArrayLike<Blob> };

export const objectRefSchema = v.custom((value) => isObject(value) && 'object' in value);
/**
 * Files and inputs are checked while they are stored, where the error can name the file or the
 * item.
 */
export const dataSchema = v.unknown();
export const inputs: OptionDomain = { schema: v.unknown(), expected: 'a list' };

export const filesByName: OptionDomain = {
  schema: v.record(v.string(), dataSchema),
  expected: 'an object of files by name',
};
export const code: OptionDomain = {
  schema: v.union([v.string(), objectRefSchema]),
  expected: 'a function, its source as a string, or the reference that put() returned for it',
};

export const invalidInputsMessage =
  'Inputs must be a list, { items }, { range: [first, end] }, { lines }, { chunks, bytes }, { table }, { files } or { results }. A new job also takes a generator. For a Set or a typed array, pass [...values].';
