import { expect, test } from 'vitest';
import { classifySignalingMessage } from './classify-signaling-message.ts';

const src = `${'a'.repeat(32)}-${'0'.repeat(16)}`;
const offer = {
  type: 'data',
  serialization: 'raw',
  reliable: true,
  connectionId: 'dc_abc123',
  sdp: { type: 'offer', sdp: 'v=0' },
  label: 'dc_abc123',
};

test('classifies the messages of an honest tab and of the server', () => {
  expect(classifySignalingMessage({ type: 'OFFER', src, dst: 'x', payload: offer })).toEqual({
    kind: 'offer',
    from: src,
    connection: 'dc_abc123',
  });
  expect(
    classifySignalingMessage({
      type: 'CANDIDATE',
      src,
      payload: { connectionId: 'dc_1', candidate: { candidate: 'candidate:1' } },
    }).kind,
  ).toBe('negotiation');
  expect(
    classifySignalingMessage({
      type: 'ANSWER',
      src,
      payload: { connectionId: 'dc_1', sdp: { type: 'answer', sdp: '' } },
    }).kind,
  ).toBe('negotiation');
  expect(classifySignalingMessage({ type: 'EXPIRE', src })).toEqual({ kind: 'expired', from: src });
  expect(classifySignalingMessage({ type: 'OPEN' }).kind).toBe('server');
});

test('ignores messages that would make PeerJS throw, leak memory or close a healthy link', () => {
  const bad: unknown[] = [
    null,
    'text',
    [],
    {},
    { type: 'LEAVE', src },
    { type: 'OFFER', src },
    { type: 'OFFER', src: 'somebody', payload: offer },
    { type: 'OFFER', src, payload: { ...offer, type: 'media' } },
    { type: 'OFFER', src, payload: { ...offer, serialization: 'constructor' } },
    { type: 'OFFER', src, payload: { ...offer, reliable: false } },
    { type: 'OFFER', src, payload: { ...offer, connectionId: 'x'.repeat(65) } },
    { type: 'OFFER', src, payload: { ...offer, sdp: { type: 'offer', sdp: 'x'.repeat(20_000) } } },
    { type: 'ANSWER', src, payload: null },
    { type: 'CANDIDATE', src, payload: { connectionId: 'dc_1', candidate: 7 } },
    { type: 'ERROR' },
  ];
  for (const message of bad) expect(classifySignalingMessage(message)).toEqual({ kind: 'ignored' });
});
