// The messages that spread signed records between tabs. A service's contract offers those that it
// needs.
import * as v from 'valibot';
import { operation } from './contract.ts';
import { bufferIndex, bytes, empty, listOf, text } from './schemas.ts';

export const recordsPerMessageMax = 64;
/** Small payloads travel in the message, so that they do not wait behind bulk transfers. */
export const inlinePayloadBytesMax = 16 * 1024;

/** One kind of record. */
export interface Topic<R> {
  readonly service: string;
  readonly record: v.GenericSchema<unknown, R>;
  readonly payloadBytesMax: number;
}

/** Compared lexicographically. The empty version is the oldest, and stands for no record. */
const versionSchema = listOf(v.number(), 128);
export type Version = v.InferOutput<typeof versionSchema>;

const keyVersionSchema = v.strictObject({ key: text(64), version: versionSchema });
export type KeyVersion = v.InferOutput<typeof keyVersionSchema>;

/** An encoded list of records. */
const payloadSchema = v.strictObject({
  records: v.union([bytes(inlinePayloadBytesMax), bufferIndex]),
});
export type Payload = v.InferOutput<typeof payloadSchema>;

export const gossipOperations = {
  /** Pushes records. */
  pushGossip: operation('gossip/insert', 'member', payloadSchema, empty),
  /** Pulls a record, if the one here is newer than `version`. */
  pullGossip: operation('gossip/get', 'member', keyVersionSchema, payloadSchema),
  /** Announces versions. The receiver pulls those that it lacks, and then replies. */
  announceGossip: operation(
    'gossip/update',
    'member',
    v.strictObject({ versions: listOf(keyVersionSchema, recordsPerMessageMax) }),
    empty,
  ),
};
