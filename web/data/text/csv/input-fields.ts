// What the results table shows of an item's input.
import { bytesIn } from '../../../lib/bytes/buffer-views.ts';
import { estimateBytes } from '../../../lib/encoding/estimate-bytes.ts';
import { isFile } from '../../../lib/encoding/file-values.ts';
import { describeCall } from '../describe-call.ts';
import { formatInline } from '../format.ts';
import { isTextMap } from '../../values/write-json.ts';
import { unknownInput } from './missing-result.ts';

export type Fields = Readonly<Record<string, unknown>>;

export interface ShownInput {
  readonly fields: Fields;
  /** The order of the fields, if an object cannot keep it. */
  readonly keys?: readonly string[];
  /** Whether the fields are the whole input: a scalar, or a record of scalars. */
  readonly isFlat: boolean;
}

/** The field of an input that is not a record. */
export const itemField = 'item';
/** A larger nested value is abbreviated. */
const nestedBytesMax = 1_024;

const isScalar = (value: unknown) => value === null || typeof value !== 'object';
const isRecord = (value: unknown): value is Fields =>
  !isScalar(value) && Object.getPrototypeOf(value) === Object.prototype;

/** Whether the item fits a table row: a plain object with scalar values. */
export const isRow = (item: unknown): item is Fields =>
  isRecord(item) && Object.values(item).every(isScalar);

/** Holds on to no large value, so that a table of many files stays small. */
export function shownInputOf(input: unknown): ShownInput {
  if (input === undefined || input === unknownInput) return { fields: {}, isFlat: false };
  if (isTextMap(input))
    return { ...shownInputOf(Object.fromEntries(input)), keys: [...input.keys()] };
  if (isRow(input)) return { fields: input, isFlat: true };
  if (isScalar(input)) return { fields: { [itemField]: input }, isFlat: true };
  const call = describeCall(input);
  return {
    fields: call === undefined ? nestedFieldsOf(input) : { [itemField]: call },
    isFlat: false,
  };
}

function nestedFieldsOf(input: unknown): Fields {
  if (isFile(input)) return input.name === undefined ? {} : { file: input.name };
  if (isRecord(input))
    return Object.fromEntries(Object.entries(input).map(([key, value]) => [key, cellOf(value)]));
  return input instanceof Uint8Array ? {} : { [itemField]: cellOf(input) };
}

function cellOf(value: unknown): unknown {
  if (isScalar(value)) return value;
  if (isFile(value)) return value.name;
  const isSmall =
    bytesIn(value) === undefined && estimateBytes(value, nestedBytesMax) < nestedBytesMax;
  return isSmall ? value : formatInline(value);
}
