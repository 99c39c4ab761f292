import fc from 'fast-check';
import { expect, test } from 'vitest';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { peerId } from '../../lib/ids.ts';
import { decodeRelayFrame, encodeRelayFrame, relayFrameBytesMax } from './relay.ts';

const hex = (bytes: number) =>
  fc.uint8Array({ minLength: bytes, maxLength: bytes }).map((random) => hexOf(random));
const peers = fc.tuple(hex(16), hex(8)).map((parts) => peerId(parts.join('-')));
const [peer, link] = [peerId(`${'a'.repeat(32)}-${'b'.repeat(16)}`), 'c'.repeat(16)];

test('every frame decodes to what was encoded', () => {
  const frames = fc.oneof(
    fc.record({ kind: fc.constantFrom('open', 'data', 'bulk'), payload: fc.uint8Array() }),
    fc.record({
      kind: fc.constantFrom('close', 'gone', 'overloaded', 'quota'),
      payload: fc.constant(new Uint8Array(0)),
    }),
  );
  fc.assert(
    fc.property(frames, peers, hex(8), (body, peer, link) => {
      const frame = { ...body, peer, link };
      expect(decodeRelayFrame(encodeRelayFrame(frame))).toEqual(frame);
    }),
  );
});

test('any bytes are either no frame, or the only encoding of one', () => {
  const rest = fc.uint8Array({ minLength: 30, maxLength: 36, size: 'max' });
  fc.assert(
    fc.property(fc.nat(7), rest, (kind, tail) => {
      const bytes = Uint8Array.of(kind, ...tail);
      const frame = decodeRelayFrame(bytes);
      expect(frame === undefined ? bytes : encodeRelayFrame(frame)).toEqual(bytes);
    }),
  );
});

test.each([
  ['nothing', new Uint8Array(0)],
  [
    'a close with a payload',
    encodeRelayFrame({ kind: 'close', peer, link, payload: Uint8Array.of(1) }),
  ],
  [
    'too much',
    encodeRelayFrame({ kind: 'data', peer, link, payload: new Uint8Array(relayFrameBytesMax) }),
  ],
])('%s is no frame', (_, bytes) => {
  expect(decodeRelayFrame(bytes)).toBeUndefined();
});
