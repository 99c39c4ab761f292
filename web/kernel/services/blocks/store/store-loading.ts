// Loads the slice metadata, manifests and re-codings from the database at startup. Malformed
// entries are ignored.
import * as v from 'valibot';
import { isHex64, objectId, type ObjectId } from '../../../../lib/ids.ts';
import { success, type Outcome } from '../../../../lib/outcome.ts';
import type { Storage } from '../../../../platform/ports.ts';
import {
  signedRecodingSchema,
  type ObjectManifest,
} from '../../../../protocol/objects/object-manifest.ts';
import { parseManifest, parseRecoding } from '../coding/manifest-codec.ts';
import { metaKey, metaSchema, strayKeys, type SliceMeta } from './slice-persistence.ts';
import type { SignedRecoding } from '../holdings/slot-types.ts';

export interface LoadedStore {
  readonly slices: ReadonlyMap<string, SliceMeta>;
  readonly manifests: readonly {
    readonly id: ObjectId;
    readonly bytes: Uint8Array;
    readonly manifest: ObjectManifest;
  }[];
  readonly recodings: readonly {
    readonly id: ObjectId;
    readonly k: number;
    readonly signed: SignedRecoding;
  }[];
  /** Keys of incomplete slices, to be deleted. */
  readonly stray: readonly string[];
}

/** The key of a re-coding. The manifest is stored under the id alone. */
export const recodingKey = (id: ObjectId, k: number) => `${id}/${k}`;

/** Faults: 'storage'. */
export async function loadStore(storage: Storage): Promise<Outcome<LoadedStore>> {
  // The keys are read first. Otherwise a write by the previous page that commits between these
  // reads would look incomplete.
  const [keys, metas, documents] = await Promise.all([
    storage.keys('slices', ''),
    storage.entries('meta', metaKey('')),
    storage.entries('objects', ''),
  ]);
  if (!metas.ok) return metas;
  if (!documents.ok) return documents;
  if (!keys.ok) return keys;
  const slices = new Map<string, SliceMeta>();
  for (const [key, value] of metas.value) {
    const meta = v.safeParse(metaSchema, value);
    const hash = key.slice(metaKey('').length);
    if (meta.success && isHex64(hash)) slices.set(hash, meta.output);
  }
  const manifests: LoadedStore['manifests'][number][] = [];
  const recodings: LoadedStore['recodings'][number][] = [];
  for (const [key, value] of documents.value) {
    const [hex = '', k] = key.split('/');
    if (!isHex64(hex)) continue;
    const id = objectId(hex);
    if (k === undefined) {
      const manifest = value instanceof Uint8Array ? parseManifest(value) : undefined;
      if (manifest !== undefined) manifests.push({ id, bytes: value as Uint8Array, manifest });
      continue;
    }
    const signed = v.safeParse(signedRecodingSchema, value);
    const recoding = signed.success ? parseRecoding(signed.output.bytes) : undefined;
    if (signed.success && recoding?.object === id && recoding.k === Number(k))
      recodings.push({ id, k: recoding.k, signed: signed.output });
  }
  return success({ slices, manifests, recodings, stray: strayKeys(keys.value, slices) });
}

/**
 * A message if the user or the browser has cleared the stored data, or the database is closed
 * permanently; otherwise undefined. `sampleHash` is a slice that should exist; without one, nothing
 * can be missing.
 */
export async function dataLossMessageOf(
  storage: Storage,
  sampleHash: string | undefined,
): Promise<string | undefined> {
  if (!storage.durable || sampleHash === undefined) return undefined;
  const meta = await storage.get('meta', metaKey(sampleHash));
  if (!meta.ok) return meta.fault.closed === true ? meta.fault.message : undefined;
  const storedKeys = meta.value === undefined ? await storage.keys('meta', '') : undefined;
  const cleared = storedKeys?.ok === true && storedKeys.value.length === 0;
  return cleared
    ? 'The browser has cleared the data that Lull stored here. Reload the page to keep data again.'
    : undefined;
}
