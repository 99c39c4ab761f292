// Merges the end of a chain of snapshots into one, in which each page has its latest content. This
// runs outside the sandbox, so that the program need not wait, and therefore trusts no snapshot.
import * as v from 'valibot';
import { stateBytesMax } from '../limits.ts';
import { decodePlain } from '../../lib/encoding/value-codec.ts';
import {
  changedBytesOf,
  encodeHead,
  pageBytes,
  pageLength,
  snapshotVersion,
  splitSnapshot,
  type SnapshotHead,
} from './snapshot-format.ts';

/** The size of a header is limited, because it is decoded in one turn of the event loop. */
const headBytesMax = 2 * 2 ** 20;
const pagesPerTurn = 2_048;

const natural = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const headSchema = v.looseObject({
  version: v.literal(snapshotVersion),
  follows: v.boolean(),
  spaces: v.array(v.object({ id: natural, size: natural, pages: v.instance(Uint32Array) })),
});

interface Space {
  readonly size: number;
  /**
   * The pages by number. In each, zeros follow `bytes`, and `changedIn` is the index of the last
   * snapshot that changed it.
   */
  readonly pages: Map<number, { readonly bytes: Uint8Array; readonly changedIn: number }>;
}
type Spaces = ReadonlyMap<number, Space>;

/**
 * Returns one snapshot that replaces those from index `from` on: a full state if that is 0,
 * otherwise an increment. Returns undefined if the chain is malformed, or the result too large.
 */
export async function mergeSnapshots(
  chain: readonly Uint8Array[],
  from: number,
  nextTurn: () => Promise<void>,
): Promise<Uint8Array | undefined> {
  let spaces: Spaces = new Map();
  let last: SnapshotHead | undefined;
  for (const [index, snapshot] of chain.entries()) {
    await nextTurn();
    const parsed = parseSnapshot(snapshot);
    if (parsed === undefined || parsed.head.follows !== index > 0) return undefined;
    spaces = applySnapshot(spaces, parsed.head, parsed.data, index);
    last = parsed.head;
  }
  const changes = [...spaces].map(([id, { size, pages }]) => {
    const changed = [...pages].filter(
      ([page, { changedIn }]) => changedIn >= from && pageLength(page, size) > 0,
    );
    return { id, size, pages: Uint32Array.from(changed, ([page]) => page).toSorted() };
  });
  const head = encodeHead({ ...last!, follows: from > 0, spaces: changes });
  const length = head.length + changedBytesOf(changes);
  if (length > stateBytesMax) return undefined;
  const merged = new Uint8Array(length);
  merged.set(head);
  let [at, copied] = [head.length, 0];
  for (const { id, size, pages } of changes)
    for (const page of pages) {
      if (copied++ % pagesPerTurn === 0) await nextTurn();
      merged.set(spaces.get(id)!.pages.get(page)!.bytes, at);
      at += pageLength(page, size);
    }
  return merged;
}

function parseSnapshot(snapshot: Uint8Array): { head: SnapshotHead; data: Uint8Array } | undefined {
  try {
    const { head: encoded, data } = splitSnapshot(snapshot);
    if (encoded.length > headBytesMax) return undefined;
    // The header is encoded again, so nothing in it may be converted.
    const head = v.parse(headSchema, decodePlain(encoded), { abortEarly: true });
    const { spaces } = head;
    const isValid =
      new Set(spaces.map(({ id }) => id)).size === spaces.length &&
      spaces.every(({ size, pages }) => pages.every((page) => pageLength(page, size) > 0)) &&
      changedBytesOf(spaces) === data.length;
    return isValid ? { head, data } : undefined;
  } catch {
    return undefined;
  }
}

function applySnapshot(
  before: Spaces,
  head: SnapshotHead,
  data: Uint8Array,
  changedIn: number,
): Spaces {
  const after = new Map<number, Space>();
  let at = 0;
  for (const { id, size, pages: changed } of head.spaces) {
    const { pages, size: sizeBefore }: Space = before.get(id) ?? { size, pages: new Map() };
    // A file that is truncated and grows again has zeros there, which no increment lists.
    for (const [page, { bytes }] of size < sizeBefore ? pages : []) {
      const left = Math.max(0, size - page * pageBytes);
      if (left < bytes.length) pages.set(page, { bytes: bytes.subarray(0, left), changedIn });
    }
    for (const page of changed)
      pages.set(page, { bytes: data.subarray(at, (at += pageLength(page, size))), changedIn });
    after.set(id, { size, pages });
  }
  return after;
}
