// Encodes a part's resource usage in the media type of its result object. The donor's event names
// the object by hash, so the signature covers the usage; it can be read without fetching the
// results; and older tabs, which refuse unknown fields in events, forward it untouched.
import type { Resource, ResourceUsage } from './resource-usage.ts';

const plain = 'application/x-lull-results';
const prefix = `${plain};u=`;
/** The limit of an object's type. */
const typeCharsMax = 100;
/**
 * Fields are in base 36, separated by dots, and empty if not measured. A 1 follows if the object
 * has receipts; new fields go after that.
 */
const order: readonly Resource[] = [
  'calls',
  'inputBytes',
  'outputBytes',
  'memoryMiBMs',
  'memoryPeakBytes',
  'readBytes',
  'writtenBytes',
  'filesOpened',
  'systemCalls',
  'processes',
];

export const isResultType = (type: string) => type === plain || type.startsWith(`${plain};`);

export function resultType(used: ResourceUsage | undefined, hasReceipts = false): string {
  if (used === undefined) return plain;
  const type =
    prefix +
    order
      .map((resource) =>
        used[resource] === undefined ? '' : Math.round(used[resource]).toString(36),
      )
      .join('.') +
    (hasReceipts ? '.1' : '');
  return type.length <= typeCharsMax ? type : plain;
}

/** Undefined if the type carries no usage. */
export function usedInType(type: string): ResourceUsage | undefined {
  const fields = type.slice(prefix.length).split('.');
  if (!type.startsWith(prefix) || !fields.every((field) => /^[0-9a-z]{0,10}$/.test(field)))
    return undefined;
  return Object.fromEntries(
    order.flatMap((resource, i) => (fields[i] ? [[resource, Number.parseInt(fields[i], 36)]] : [])),
  );
}

export const typeHasReceipts = (type: string): boolean =>
  type.startsWith(prefix) && type.split('.')[order.length] === '1';
