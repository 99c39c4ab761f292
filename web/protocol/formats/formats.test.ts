// Each reader returns the current type for what earlier formats stored.
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { pack, unpack } from '../../lib/bytes/packed-list.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { JobManifest } from '../jobs/job-manifest.ts';
import { objectMetadataSchema } from '../objects/object-manifest.ts';
import { fitsItsVersion, hasFormerIntegers } from './job-rules.ts';
import {
  decodeResultBlob,
  encodeResultBlob,
  filesInBlob,
  receiptsInBlob,
} from './result-blob-codec.ts';
import { encodeResultMetadata, resultMetadataOf, resultType } from './result-metadata.ts';
import { decodeEvent, encodeEvent } from './signed-event.ts';
import { decodeStoredApp } from './stored-app.ts';
import { decodeStoredShard } from './stored-shard.ts';

const id = 'ab'.repeat(32);
const group = id.slice(32);
const peer = `${group}-${id.slice(48)}`;
const signature = new Uint8Array(64);

test('an event is decoded with its `batch`, and encoded to the bytes that were signed', () => {
  const body = { kind: 'tied', part: id, range: [0, 1], round: 0 };
  const bytes = encodeWire({ v: 1, job: id, actor: peer, n: 1, identity: id, at: 5, body });
  const event = decodeEvent({ bytes, signature })!;
  expect(event.body).toEqual({ kind: 'tied', batch: id, range: [0, 1], round: 0 });
  expect(encodeEvent(event)).toEqual(bytes);
});

test.each(['part', 'batch'])('a shard that was stored with `%s` has its batch', (field) => {
  const shard = {
    lease: id,
    [field]: id,
    round: 0,
    ranges: [[0, 1]],
    to: group,
    workers: 1,
    previous: [],
    open: [],
  };
  expect(decodeStoredShard(encodeWire({ job: id, homes: [group], shard }))?.shard.batch).toBe(id);
});

test.each([
  ['Warning: It forked.', { warning: 'It forked.' }],
  ['It is broken.', { problem: 'It is broken.' }],
])("an app's stored problem %j", (error, expected) => {
  const status = { term: 1, index: 1, primary: peer, members: [peer], state: null, asleep: false };
  const history = { number: 1, members: [peer], state: null };
  const app = { manifest: Uint8Array.of(1), signature, history, historySignature: signature };
  const stored = encodeWire({ app, standing: { ...status, problem: error } });
  expect(decodeStoredApp(stored)?.standing).toEqual({ ...status, ...expected });
});

test.each([
  [{}, 1],
  [{ runtime: 'python' }, 2],
  [{ shared: [] }, 2],
  [{ seed: '1' }, 3],
  [{ redundancy: 'audited' }, 4],
])('a manifest with %j needs version %i', (fields, version) => {
  const fits = (at: number) =>
    fitsItsVersion({ runtime: 'js', redundancy: 1, ...fields, v: at } as JobManifest);
  expect([fits(version - 1), fits(version)]).toEqual([false, true]);
});

test.each([
  [{ integers: 3 }, false],
  [{ integers: 2 }, true],
  [{ runtime: 'js' }, false],
  [{}, true],
])('a Python job with %j has former integers: %s', (fields, isFormer) => {
  expect(hasFormerIntegers({ runtime: 'python', ...fields } as JobManifest)).toBe(isFormer);
});

const files = [{ path: 'a.txt', opened: 1, readBytes: 2, writtenBytes: 0 }];
const logs = [{ index: 0, text: 'hello' }];
const blob = {
  first: 0,
  values: { ends: Uint32Array.of(1), bytes: Uint8Array.of(7) },
  tookMs: Float32Array.of(1),
  errors: [],
  logs,
};
const receipt = { job: id, item: 0, round: 0, step: 1, object: id, by: id, signature };

function withHeader(header: object): Uint8Array {
  const { bytes, ends } = unpack(encodeResultBlob(blob))!;
  return pack([encodeWire(header), bytes.slice(ends[0], ends[1]), bytes.slice(ends[1])]);
}

test('results with files and receipts read alike in both versions', () => {
  const lines = [
    { index: 2 ** 53 - 1, text: JSON.stringify(files) },
    { index: 2 ** 53 - 2, text: hexOf(encodeWire([receipt])) },
  ];
  for (const bytes of [
    withHeader({ v: 1, first: 0, errors: [], logs: [...logs, ...lines] }),
    encodeResultBlob(blob, files, [receipt as never]),
  ])
    expect([decodeResultBlob(bytes), filesInBlob(bytes), receiptsInBlob(bytes)]).toEqual([
      blob,
      files,
      [receipt],
    ]);
});

test('garbled files and receipts do not spoil the values', () => {
  const lines = [1, 2].map((n) => ({ index: 2 ** 53 - n, text: '{' }));
  for (const bytes of [
    withHeader({ v: 1, first: 0, errors: [], logs: [...logs, ...lines] }),
    withHeader({ v: 2, first: 0, errors: [], logs, files: 1, receipts: [1] }),
  ])
    expect([decodeResultBlob(bytes), filesInBlob(bytes), receiptsInBlob(bytes)]).toEqual([
      blob,
      [],
      [],
    ]);
  expect(filesInBlob(encodeResultBlob(blob, files).subarray(0, 30))).toEqual([]);
});

test('the measurement of a day with 4 GiB and a terabyte of files fits in a manifest', () => {
  const used = {
    calls: 1,
    inputBytes: 8e6,
    outputBytes: 16e6,
    memoryMiBMs: 4_096 * 86_400_000,
    memoryPeakBytes: 2 ** 32,
    readBytes: 1e12,
    writtenBytes: 1e12,
    filesOpened: 0,
    systemCalls: 1e10,
  };
  const metadata = v.parse(objectMetadataSchema, encodeResultMetadata({ used, hasReceipts: true }));
  expect(resultMetadataOf({ type: resultType, metadata })).toEqual({ used, hasReceipts: true });
});

test.each([
  ['', {}],
  [';u=a.-1', {}],
  [';u=a..10', { used: { calls: 10, outputBytes: 36 }, hasReceipts: false }],
  [';u=1..........1', { used: { calls: 1 }, hasReceipts: true }],
])('the measurement in the media type %j', (parameter, expected) => {
  expect(resultMetadataOf({ type: resultType + parameter })).toEqual(expected);
});
