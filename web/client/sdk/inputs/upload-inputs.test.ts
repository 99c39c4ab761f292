// Uploads each kind of input, and reads it back item by item.
import { describe, expect, it } from 'vitest';
import { objectId } from '../../../lib/ids.ts';
import { packTable } from '../../../../worker/codec/pack-table-pages.ts';
import { countLines } from '../../../../worker/codec/count-lines.ts';
import { pack } from '../../../lib/bytes/packed-list.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { segmentBytes } from '../../../protocol/limits.ts';
import { WithBuffers } from '../../../platform/service.ts';
import { hexNumber, manifestOf, someJob } from '../../../kernel/testing/fake-jobs.ts';
import { uploadInputs, type InputCodec } from './upload-inputs.ts';
import { readItemInput } from './read-item-input.ts';
import { putSegments, type PutSource } from '../storage/put-get-objects.ts';
import { testBus } from '../testing/test-bus.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { Inputs, ObjectRef } from '../../api/types.ts';

/** At most three values a page. */
const codec: InputCodec = {
  countLines: async (bytes, before) => countLines(bytes, before),
  packTable,
  packPage: async (values) => {
    const bad = values.findIndex((value) => value === 'bad');
    if (bad >= 0 && bad < 3) return { ok: false, index: bad, message: 'cannot be sent' };
    const some = values.slice(0, 3);
    return { ok: true, page: pack(some.map((value) => encodeValue(value))), items: some.length };
  },
};

class Uploads {
  segments: Uint8Array[] = [];
  ended: string[] = [];
  readonly id = objectId(hexNumber(1));
  readonly bus = testBus({
    'blocks beginPut': () => {
      this.segments = [];
      return { put: 1 };
    },
    'blocks addSegment': () => ({}),
    'blocks finishPut': () => ({ id: this.id, size: 0, copies: 2 }),
    'blocks putObject': () => ({ id: this.id, size: 0, copies: 2 }),
    'blocks abortPut': () => void this.ended.push('given up'),
    'blocks getManifest': () => ({
      manifest: {
        size: this.segments.reduce((sum, one) => sum + one.length, 0),
        segments: this.segments.map(({ length }) => ({ size: length })),
      },
    }),
    'blocks readSegment': ({ segment }: { segment: number }) =>
      new WithBuffers({ data: 0 }, [this.segments[segment]!]),
  });
  readonly ref: ObjectRef = { object: this.id, size: 0, name: '', type: '' };

  async upload(inputs: Inputs, signal?: AbortSignal) {
    const { ask } = this.bus;
    const keeping: typeof ask = (operation, request, options) => {
      if (operation === blocksContract.putObject) this.segments = [options!.buffers![0]!];
      if (operation === blocksContract.addSegment) this.segments.push(options!.buffers![0]!);
      return ask(operation, request, options);
    };
    const bus = { ...this.bus, ask: keeping };
    const put: PutSource = (source, settings) => putSegments(bus, source(), settings);
    return uploadInputs({ bus, put, codec, expires: 0, signal }, inputs);
  }

  async read(uploaded: Awaited<ReturnType<Uploads['upload']>>) {
    const manifest = manifestOf(uploaded.input.items, { input: uploaded.input });
    return Promise.all(
      Array.from({ length: uploaded.input.items }, (_, index) =>
        readItemInput(this.bus, someJob, manifest, index),
      ),
    );
  }
}

describe('uploadInputs', () => {
  it('packs values into pages from which each can be read back', async () => {
    const uploads = new Uploads();
    const values = [1, 'two', { three: [3] }, null, undefined, new Date(6), 7n];
    const uploaded = await uploads.upload({ items: values });
    expect(uploaded).toMatchObject({ copies: 2, input: { kind: 'items', perSegment: [3, 3, 1] } });
    expect(await uploads.read(uploaded)).toEqual(values);
  });

  it('turns a table into rows, preserving its column order', async () => {
    const uploads = new Uploads();
    const uploaded = await uploads.upload({ table: new Blob(['\uFEFFid;beta\n01;0,5\n02;\n']) });
    expect(uploaded).toMatchObject({ columns: ['id', 'beta'] });
    const rows = await uploads.read(uploaded);
    expect(rows).toEqual([
      { id: '01', beta: 0.5 },
      { id: '02', beta: null },
    ]);
    expect(Object.keys(rows[0]!)).toEqual(['id', 'beta']);
    expect(await uploads.upload({ table: 'place,2020\nBonn,4\n' })).toMatchObject({
      columns: ['place', '2020'],
    });
    uploads.segments = [new TextEncoder().encode('a\n1\n')];
    expect(await uploads.read(await uploads.upload({ table: uploads.ref }))).toEqual([{ a: 1 }]);
  });

  it.each<[string, Inputs, string]>([
    ['a table that may mean two things', { table: 'a;b\nx;1,234' }, 'Say so with decimal: "."'],
    [
      'a wrong option',
      { table: 'a\n1', separator: ':' as ',' },
      'The separator of a table must be',
    ],
    ['no table', { table: 5 as never }, 'A table must be a File'],
    ['no file', { files: ['a.txt'] as never }, 'files[0] is not a File or Blob.'],
    [
      'a file too large for an item',
      {
        files: [
          new File(
            Array.from<Blob>({ length: 300 }).fill(new Blob([new Uint8Array(2 ** 20)])),
            'a.fa',
          ),
        ],
      },
      'a.fa has 300 MiB, but the limit for one item is 256 MiB. Raise limits.memoryMiB (--memory) to 1200',
    ],
  ])('rejects %s', async (_, inputs, message) => {
    await expect(new Uploads().upload(inputs)).rejects.toThrow(message);
  });

  it('counts the lines that begin in each segment', async () => {
    const uploads = new Uploads();
    uploads.segments = ['one\ntw', 'o\r\n\nfo', 'u', 'r\n'].map((text) =>
      new TextEncoder().encode(text),
    );
    const uploaded = await uploads.upload({ lines: uploads.ref });
    expect(uploaded.input).toMatchObject({ perSegment: [2, 2, 0, 0], items: 4 });
    expect(await uploads.read(uploaded)).toEqual(['one', 'two', '', 'four']);
  });

  it('rejects an oversized line, naming the line and the limit', async () => {
    const uploads = new Uploads();
    const long = new Uint8Array(segmentBytes).fill(0x61);
    uploads.segments = [
      new TextEncoder().encode('one\ntwo\n'),
      ...Array.from({ length: 16 }, () => long),
    ];
    expect((await uploads.upload({ lines: uploads.ref })).input.items).toBe(3);
    uploads.segments.push(new TextEncoder().encode('a\nfour'));
    await expect(uploads.upload({ lines: uploads.ref })).rejects.toMatchObject({
      code: 'too-large',
      message: expect.stringMatching(/^Line 3 of the file is longer than 16 MiB/),
    });
  });

  it.each([
    ['CR alone, as spreadsheets save it for the Mac', Buffer.from('ant\rbee\r\rZoë\r')],
    ['UTF-16, as Notepad once saved it', Buffer.from('\uFEFFant\r\nbee\r\n\r\nZoë\r\n', 'utf16le')],
  ])('converts lines in %s to the form that donors split', async (_, saved) => {
    const uploads = new Uploads();
    uploads.segments = [saved.subarray(0, 7), saved.subarray(7)];
    const uploaded = await uploads.upload({ lines: uploads.ref });
    expect(uploads.segments.map((bytes) => new TextDecoder().decode(bytes))).toEqual([
      'ant\nbee\n\nZoë\n',
    ]);
    expect(await uploads.read(uploaded)).toEqual(['ant', 'bee', '', 'Zoë']);
  });

  it('reports no copies for an input that was stored earlier', async () => {
    const uploads = new Uploads();
    uploads.segments = [new Uint8Array(10)];
    const ref = { ...uploads.ref, copies: 3 };
    expect(await uploads.upload({ chunks: ref, bytes: 4 })).toMatchObject({
      copies: 0,
      input: { kind: 'chunks', items: 3 },
    });
  });

  it('rejects invalid inputs with a message, and leaves no partial upload', async () => {
    const uploads = new Uploads();
    const items = ['a'.repeat(100_000), 'b', 'c', 'd', 'e', 'f', 'bad'];
    await expect(uploads.upload({ items })).rejects.toThrow('Item 6 cannot be sent.');
    expect(uploads.ended).toEqual(['given up']);
    // Before anything is stored.
    await expect(uploads.upload({ items: ['a', 'bad'] })).rejects.toThrow('Item 1 cannot be sent.');
    await expect(uploads.upload({ items: ['a'] }, AbortSignal.abort())).rejects.toThrow(
      'The operation was aborted.',
    );
    expect(uploads.ended).toEqual(['given up']);
    uploads.segments = [Uint8Array.of(65, 0)];
    await expect(uploads.upload({ lines: uploads.ref })).rejects.toThrow(
      'Line 1 contains a NUL byte',
    );
    uploads.segments = [];
    await expect(uploads.upload({ lines: uploads.ref })).rejects.toThrow('The file is empty');
    await expect(uploads.upload({ range: [0, 20_000_000] })).rejects.toThrow(
      'at most 10,000,000 items',
    );
    uploads.segments = [Uint8Array.of(0x61, 0x0a, 0x62, 0x0a), Uint8Array.of(0xff, 0x0a)];
    await expect(uploads.upload({ lines: uploads.ref })).rejects.toThrow(
      'Line 3 is not valid UTF-8',
    );
    uploads.segments = [Uint8Array.of(0x61, 0x0a, 0x62, 0xc3)];
    await expect(uploads.upload({ lines: uploads.ref })).rejects.toThrow(
      'Line 2 is not valid UTF-8',
    );
  });
});
