// What the manifest of a result object says about its part. The donor's event names the object by
// hash, so its signature covers this, and it can be read without fetching the results.
import * as v from 'valibot';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import { roundUsed, type Resource, type ResourceUsage } from '../usage/resource-usage.ts';
import type { ObjectManifest } from '../objects/object-manifest.ts';
import { usedSchema } from '../usage-schemas.ts';

export const resultType = 'application/x-lull-results';

const metadataSchema = v.strictObject({
  used: v.optional(usedSchema),
  hasReceipts: v.optional(v.boolean()),
});
type ResultMetadata = v.InferOutput<typeof metadataSchema>;

export const encodeResultMetadata = ({
  used,
  hasReceipts,
}: ResultMetadata): Uint8Array<ArrayBuffer> =>
  encodeWire({ ...(used && { used: roundUsed(used) }), ...(hasReceipts && { hasReceipts }) });

/** Empty if the part was not measured, or the manifest is garbled. */
export function resultMetadataOf({
  type,
  metadata,
}: Pick<ObjectManifest, 'type' | 'metadata'>): ResultMetadata {
  if (metadata === undefined) return metadataInType(type);
  return v.parse(v.fallback(metadataSchema, {}), decodeWire(metadata));
}

export const isResultType = (type: string): boolean =>
  type === resultType || type.startsWith(`${resultType};`);

const usagePrefix = `${resultType};u=`;
const fieldsInType: readonly Resource[] = [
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

/**
 * Formats 4 to 6 have it in the media type: in base 36, separated by dots, and empty if not
 * measured. A 1 follows if there are receipts.
 */
function metadataInType(type: string): ResultMetadata {
  const fields = type.slice(usagePrefix.length).split('.');
  if (!type.startsWith(usagePrefix) || !fields.every((field) => /^[0-9a-z]{0,10}$/.test(field)))
    return {};
  const used: ResourceUsage = Object.fromEntries(
    fieldsInType.flatMap((resource, i) =>
      fields[i] ? [[resource, Number.parseInt(fields[i], 36)]] : [],
    ),
  );
  return { used, hasReceipts: fields[fieldsInType.length] === '1' };
}
