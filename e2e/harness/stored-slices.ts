// Reads what a tab really stores from its IndexedDB, instead of trusting the kernel.
import type { Page } from 'playwright';
import { decodeWire } from '../../web/lib/encoding/wire-codec.ts';
import type { ObjectManifest, Recoding } from '../../web/protocol/objects/object-manifest.ts';

export interface StoreContents {
  /** Hashes of the complete slices. A slice's meta entry is written with its last bytes. */
  readonly slices: ReadonlySet<string>;
  /** Encoded manifests by object id, and re-codings by `<id>/<k>`. */
  readonly manifests: ReadonlyMap<string, Uint8Array>;
}

export async function readStoreContents(page: Page): Promise<StoreContents> {
  const { slices, manifests } = await page.evaluate(async () => {
    const request = <T>(asked: IDBRequest<T>) =>
      new Promise<T>((resolve, reject) => {
        asked.addEventListener('success', () => resolve(asked.result));
        asked.addEventListener('error', () =>
          reject(asked.error ?? new Error('IndexedDB refused')),
        );
      });
    const database = await request(indexedDB.open('lull'));
    try {
      const transaction = database.transaction(['meta', 'slices', 'objects']);
      const meta = (await request(
        transaction.objectStore('meta').getAllKeys(IDBKeyRange.bound('slice/', 'slice/\uFFFF')),
      )) as string[];
      const stored = new Set(
        ((await request(transaction.objectStore('slices').getAllKeys())) as string[]).map((key) =>
          key.slice(0, 64),
        ),
      );
      const objects = transaction.objectStore('objects');
      const ids = (await request(objects.getAllKeys())) as string[];
      const values = (await request(objects.getAll())) as (Uint8Array | { bytes: Uint8Array })[];
      return {
        slices: meta.map((key) => key.slice('slice/'.length)).filter((hash) => stored.has(hash)),
        manifests: ids.map((id, i) => {
          const value = values[i]!;
          return [id, Array.from(value instanceof Uint8Array ? value : value.bytes)] as const;
        }),
      };
    } finally {
      database.close();
    }
  });
  return {
    slices: new Set(slices),
    manifests: new Map(manifests.map(([id, bytes]) => [id, Uint8Array.from(bytes)])),
  };
}

export const manifestIn = (
  { manifests }: StoreContents,
  object: string,
): ObjectManifest | undefined => {
  const bytes = manifests.get(object);
  return bytes === undefined ? undefined : (decodeWire(bytes) as ObjectManifest);
};

/** The manifest with the slices of its re-coding under `k`, if the store has both. */
export function recodedManifestIn(
  contents: StoreContents,
  object: string,
  k: number,
): ObjectManifest | undefined {
  const manifest = manifestIn(contents, object);
  const bytes = contents.manifests.get(`${object}/${k}`);
  if (manifest === undefined || bytes === undefined) return undefined;
  const { n, slices } = decodeWire(bytes) as Recoding;
  const segments = manifest.segments.map((segment, i) => ({ ...segment, slices: slices[i]! }));
  return { ...manifest, k, n, segments };
}

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');

/** Slice hashes of each segment, by slice index. Where k = 1 every slice is the segment. */
export function sliceHashesOf({ k, n, segments }: ObjectManifest): string[][] {
  return segments.map(({ hash, slices }) => hashesOf(k, n, hash, slices));
}

const hashesOf = (k: number, n: number, hash: string, slices: Uint8Array): string[] =>
  Array.from({ length: n }, (_, index) =>
    k === 1 ? hash : hex(slices.subarray(32 * index, 32 * (index + 1))),
  );

/** For each segment, how many of `stores` hold distinct slices of it (a maximum matching). */
export function heldPerSegment(
  hashes: readonly (readonly string[])[],
  stores: readonly StoreContents[],
): number[] {
  return hashes.map((slices) => {
    const same = new Set(slices).size === 1;
    const holding = stores.map(({ slices: held }) =>
      slices.flatMap((hash, index) => (held.has(hash) ? [index] : [])),
    );
    if (same) return holding.filter((indexes) => indexes.length > 0).length;
    // Each store is matched to at most one slice, and each slice to at most one store.
    const takenBy = new Map<number, number>();
    const place = (store: number, tried: Set<number>): boolean =>
      holding[store]!.some((index) => {
        if (tried.has(index)) return false;
        tried.add(index);
        const other = takenBy.get(index);
        if (other !== undefined && !place(other, tried)) return false;
        takenBy.set(index, store);
        return true;
      });
    return holding.filter((_, store) => place(store, new Set())).length;
  });
}
