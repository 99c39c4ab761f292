// The bytes of an event, as they are signed and stored. In them, a body's `batch` is named `part`:
// signatures of every format cover that name.
import { parse } from '../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import { eventSchema, type LedgerEvent, type SignedEvent } from '../jobs/ledger-event.ts';
import { renameField } from './rename-field.ts';

export const encodeEvent = (event: LedgerEvent): Uint8Array<ArrayBuffer> =>
  encodeWire(renameField(event, 'body', 'batch', 'part'));

/** Undefined if the bytes are not an event. */
export function decodeEvent({ bytes }: SignedEvent): LedgerEvent | undefined {
  const parsed = parse(eventSchema, renameField(decodeWire(bytes), 'body', 'part', 'batch'));
  return parsed.success ? parsed.output : undefined;
}
