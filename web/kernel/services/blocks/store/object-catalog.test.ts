import { expect, test } from 'vitest';
import { objectId } from '../../../../lib/ids.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import { hexNumber, someIdentity } from '../../../testing/fake-jobs.ts';
import { encodeManifest } from '../coding/manifest-codec.ts';
import { ObjectCatalog, parsedManifestsMax } from './object-catalog.ts';

test('only the latest manifests stay parsed, however small they are', () => {
  const fields = { size: 0, name: '', type: '', expires: 1, by: someIdentity(1) };
  const manifest: ObjectManifest = { v: 2, k: 1, n: 1, segments: [], holders: [], ...fields };
  const catalog = new ObjectCatalog();
  const ids = Array.from({ length: parsedManifestsMax + 1 }, (_, n) => objectId(hexNumber(n)));
  for (const id of ids) catalog.add(id, encodeManifest(manifest), manifest);
  expect(catalog.manifest(ids[1]!)).toBe(manifest);
  expect(catalog.manifest(ids[0]!)).not.toBe(manifest);
  expect(catalog.manifest(ids[0]!)).toEqual(manifest);
});
