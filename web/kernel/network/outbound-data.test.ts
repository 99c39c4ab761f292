// Chunk scheduling, observed on a fake channel that the test drains.
import { expect, test } from 'vitest';
import {
  dataChunkBytes,
  dataChunkBytesMin,
  dataWindowBytesMax,
  dataWindowBytesMin,
  eagerBytesMax,
} from '../../protocol/limits.ts';
import type { Channel } from '../../platform/ports.ts';
import { chunkHeaderBytes, decodeChunk } from '../../protocol/transport/frame.ts';
import { OutboundData } from './outbound-data.ts';

const chunkPayload = dataChunkBytes - chunkHeaderBytes;

class Sink implements Channel {
  readonly messageBytesMax = dataChunkBytes;
  /** The transfer of each chunk in send order, and the bytes received. */
  readonly order: number[] = [];
  readonly payloads: Uint8Array[] = [];
  sent = 0;
  buffered = 0;
  now = 0;
  readonly data = new OutboundData(
    this,
    () => this.now,
    () => undefined,
  );
  #low: (() => void)[] = [];
  send(message: Uint8Array): void {
    const { transfer, payload } = decodeChunk(message)!;
    this.order.push(transfer);
    this.payloads.push(payload.slice());
    if (message.length >= dataChunkBytesMin) this.sent += message.length;
    this.buffered += message.length;
  }
  bufferedBytes(): number {
    return this.buffered;
  }
  whenBelow(_: number, run: () => void): void {
    this.#low.push(run);
  }
  onMessage(): void {}
  /** Drains the channel, and acknowledges everything. */
  empty(): void {
    this.now += 10;
    this.buffered = 0;
    this.data.acknowledged(this.sent);
    for (const run of this.#low.splice(0)) run();
  }
  emptyAll(): void {
    while (this.buffered > 0) this.empty();
  }
}

const full = (chunks: number, fill = 0) => new Uint8Array(chunks * chunkPayload).fill(fill);

function begun() {
  const sink = new Sink();
  return { sink, data: sink.data };
}

test('the oldest of equal transfers finishes first, so that requests can be pipelined', () => {
  const { sink, data } = begun();
  const ended: number[] = [];
  for (const number of [1, 2, 3, 4]) {
    data.stream(number, [full(24)], () => ended.push(number));
    data.admitted(number);
  }
  sink.emptyAll();
  expect(ended).toEqual([1, 2, 3, 4]);
  expect(sink.payloads.reduce((sum, { length }) => sum + length, 0)).toBe(4 * 24 * chunkPayload);
  const endOf = (number: number) => sink.order.lastIndexOf(number);
  expect(endOf(2) - endOf(1)).toBeGreaterThan(10);
  expect(endOf(3) - endOf(2)).toBeGreaterThan(10);
});

test('a small transfer does not wait for a large one', () => {
  const { sink, data } = begun();
  data.stream(1, [full(1_000)], () => undefined);
  data.admitted(1);
  const before = sink.order.length;
  expect(before).toBeLessThan(1_000);
  let ended = false;
  data.stream(2, [full(2)], () => (ended = true));
  data.admitted(2);
  sink.empty();
  expect(ended).toBe(true);
  expect(sink.order.slice(before, before + 6).filter((number) => number === 2)).toHaveLength(2);
});

test('no transfer starves, however large the oldest is', () => {
  const { sink, data } = begun();
  for (let number = 1; number <= 40; number++) {
    data.stream(number, [full(number === 1 ? 5_000 : 1)], () => undefined);
    data.admitted(number);
  }
  while (sink.order.length < 200) sink.empty();
  expect(new Set(sink.order.slice(0, 200)).size).toBe(40);
});

test('chunks queued in the channel are not overwritten by later ones', () => {
  const { sink, data } = begun();
  data.stream(1, [full(2, 7), full(1, 8)], () => undefined);
  sink.emptyAll();
  const bytes = sink.payloads.flatMap((payload) => [...payload]);
  expect(bytes.indexOf(8)).toBe(2 * chunkPayload);
  expect(bytes.lastIndexOf(7)).toBe(2 * chunkPayload - 1);
});

test('respects the eager limit before admission', () => {
  const { sink, data } = begun();
  data.stream(1, [full(1_000)], () => undefined);
  sink.emptyAll();
  const eager = sink.payloads.reduce((sum, payload) => sum + payload.length, 0);
  expect(eager).toBeLessThanOrEqual(eagerBytesMax);
  expect(eager).toBeGreaterThan(eagerBytesMax - 2 * dataChunkBytes);
});

test('waits for acknowledgements, even if the channel hides its buffer', () => {
  const { sink, data } = begun();
  sink.bufferedBytes = () => 0;
  data.stream(1, [full(1_000)], () => undefined);
  data.admitted(1);
  expect(sink.sent).toBeLessThan(dataWindowBytesMin + dataChunkBytes);
});

test('acknowledgements of data that is still in the channel do not fill it without limit', () => {
  const { sink, data } = begun();
  data.stream(1, [full(1_000)], () => undefined);
  data.admitted(1);
  for (let n = 0; n < 20; n++) data.acknowledged(Number.MAX_SAFE_INTEGER);
  expect(sink.buffered).toBeLessThan(dataWindowBytesMax + dataChunkBytes);
  const { sent } = sink;
  sink.empty();
  expect(sink.sent).toBeGreaterThan(sent);
});
