import { expect, test } from 'vitest';
import { objectId, type ObjectId } from '../../../lib/ids.ts';
import { success } from '../../../lib/outcome.ts';
import type { Bus } from '../../../platform/service.ts';
import { hexNumber } from '../../testing/fake-jobs.ts';
import type { Operation } from '../../../protocol/contract.ts';
import { cachedCodesMax, cachedSegmentsMax, JobDataSource } from './job-data-source.ts';

const hash = hexNumber(0);
type Read = (source: JobDataSource, object: ObjectId) => Promise<unknown>;

test.each<[string, number, Read]>([
  ['modules', cachedCodesMax, (source, code) => source.code({ code, codeHash: hash })],
  ['inputs', cachedSegmentsMax, (source, object) => source.reader(object).segment(0)],
])('a donor caches a limited number of %s, however small', async (_, cachedMax, read) => {
  const fetched: ObjectId[] = [];
  const ask = async ({ resource }: Operation, request: { object: ObjectId }) => {
    if (resource === 'segments') fetched.push(request.object);
    const body = { data: 0, manifest: { size: 1, segments: [{ size: 1, hash }] } };
    return success({ body, buffers: [Uint8Array.of(1)] });
  };
  const source = new JobDataSource({ ask } as unknown as Bus);
  const objects = Array.from({ length: cachedMax + 1 }, (_object, n) => objectId(hexNumber(n)));
  for (const object of [...objects, ...objects.toReversed()]) await read(source, object);
  expect(fetched).toEqual([...objects, objects[0]]);
});
