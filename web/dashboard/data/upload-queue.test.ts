import { describe, expect, it, vi } from 'vitest';
import type { ObjectId } from '../../lib/ids.ts';
import type { Lull, ObjectRef, PutOptions } from '../../client/api/types.ts';
import { createUploads, uploadFilesMax } from './upload-queue.ts';

interface PendingPut {
  readonly name: string;
  readonly options: PutOptions;
  end(): void;
  fail(message: string): void;
}

/** A fake `lull` whose puts finish when the test says so. */
function slowLull(): { lull: Pick<Lull, 'put'>; under: PendingPut[] } {
  const pending: PendingPut[] = [];
  const put: Lull['put'] = (data, options = {}) =>
    new Promise((resolve, reject) => {
      const { name = '', type = '' } = options;
      options.signal?.addEventListener('abort', () => reject(new Error('It was called off.')));
      pending.push({
        name,
        options,
        end: () =>
          resolve({
            object: `id of ${name}` as unknown as ObjectId,
            size: (data as File).size,
            name,
            type,
          } satisfies ObjectRef),
        fail: (message) => reject(new Error(message)),
      });
    });
  return { lull: { put }, under: pending };
}

const file = (name: string, bytes = 10) =>
  new File([new Uint8Array(bytes)], name, { type: 'text/plain' });
const begun = (pending: readonly PendingPut[], names: readonly string[]) =>
  vi.waitFor(() => expect(pending.map(({ name }) => name)).toEqual(names));

describe('uploads', () => {
  it('run two at a time, in order, and finish with the object id', async () => {
    const uploads = createUploads();
    const { lull, under: pending } = slowLull();
    uploads.add(lull, [file('a'), file('b'), file('c')], null);
    await begun(pending, ['a', 'b']);
    expect(uploads.store.getState().map(({ step }) => step.kind)).toEqual([
      'putting',
      'putting',
      'waiting',
    ]);
    pending[1]!.end();
    await begun(pending, ['a', 'b', 'c']);
    expect(uploads.store.getState()[1]!.step).toEqual({ kind: 'put', id: 'id of b' });
  });

  it('report progress', async () => {
    const uploads = createUploads();
    const { lull, under: pending } = slowLull();
    uploads.add(lull, [file('a')], null);
    await begun(pending, ['a']);
    pending[0]!.options.onProgress?.(4, 10);
    expect(uploads.store.getState()[0]!.step).toEqual({
      kind: 'putting',
      doneBytes: 4,
      status: expect.stringMatching(/^4 B of /),
    });
  });

  it('can be cancelled while queued or running, which starts the next', async () => {
    const uploads = createUploads();
    const { lull, under: pending } = slowLull();
    uploads.add(lull, [file('a'), file('b'), file('c'), file('d')], null);
    await begun(pending, ['a', 'b']);
    const [a, , c] = uploads.store.getState();
    uploads.cancel(c!.key);
    uploads.cancel(a!.key);
    await begun(pending, ['a', 'b', 'd']);
    expect(uploads.store.getState().map(({ name }) => name)).toEqual(['b', 'd']);
  });

  it('report a failure and continue with the others', async () => {
    const uploads = createUploads();
    const { lull, under: pending } = slowLull();
    uploads.add(lull, [file('a'), file('b'), file('c')], null);
    await begun(pending, ['a', 'b']);
    pending[0]!.fail('Nobody has room.');
    await begun(pending, ['a', 'b', 'c']);
    expect(uploads.store.getState()[0]!.step).toEqual({
      kind: 'failed',
      message: 'Nobody has room.',
    });
  });

  it('refuse a file larger than the space allowed before anything is sent', async () => {
    const uploads = createUploads();
    const { lull, under: pending } = slowLull();
    uploads.add(lull, [file('large', 2_000), file('small')], 1_000);
    await begun(pending, ['small']);
    expect(uploads.store.getState()[0]!.step).toMatchObject({
      kind: 'failed',
      message: expect.stringContaining('large is 2 kB'),
    });
  });

  it('accept a limited number of files at a time, and report the rest', async () => {
    const uploads = createUploads();
    const { lull, under: pending } = slowLull();
    uploads.add(
      lull,
      Array.from({ length: uploadFilesMax + 3 }, (_, i) => file(`f${i}`)),
      null,
    );
    await begun(pending, ['f0', 'f1']);
    expect(uploads.store.getState()).toHaveLength(uploadFilesMax + 1);
    expect(uploads.store.getState().at(-1)!.step).toMatchObject({
      message: expect.stringContaining('the other 3 were skipped'),
    });
  });

  it('reject a folder', async () => {
    const uploads = createUploads();
    const { lull } = slowLull();
    const folder = file('photos');
    folder.slice = () => {
      throw new DOMException('', 'NotFoundError');
    };
    uploads.add(lull, [folder], null);
    await vi.waitFor(() =>
      expect(uploads.store.getState()[0]!.step).toMatchObject({
        kind: 'failed',
        message: expect.stringMatching(/^photos cannot be read: it is a folder/),
      }),
    );
  });
});
