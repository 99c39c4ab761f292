// The Data page's messages about this tab's store: capacity, persistence and repair.
import { bytes, count, duration, plural } from '../../data/text/format.ts';
import type { PersistenceState } from '../shell/deps.ts';

/**
 * Whether this tab leads the profile's store, another tab does, or there is no persistent store.
 */
export type StoreKind = 'own' | 'second' | 'none';

export function formatPersistence(durability: PersistenceState, store: StoreKind): string {
  if (store === 'second')
    return 'Another tab of this browser stores the data; this one can upload and download.';
  if (store === 'none')
    return 'This window keeps nothing: its data is lost when it closes. Use a normal window to keep data.';
  switch (durability) {
    case 'kept':
      return 'Kept until you remove it.';
    case 'refused':
      return 'The browser may clear this when space runs short: it declined to keep the data permanently.';
    case 'not-asked':
    case 'unknown':
      return 'The browser may clear this when space runs short.';
  }
}

/** Warns that the browser may clear the identity that owns a job; '' if storage is persistent. */
export const identityLossWarning = (durability: PersistenceState): string =>
  durability === 'kept'
    ? ''
    : 'This browser may forget that the job is yours: Safari after seven days without a visit, others when the disk is full.';

/**
 * The remedy for a storage problem: more disk space, a higher limit, or neither (the problem's own
 * message then explains it).
 * @param limitBytes the user's limit; the browser may allow less
 */
export function storageRemedyOf(
  { usedBytes, allowedBytes }: { usedBytes: number; allowedBytes: number },
  limitBytes: number,
): 'disk' | 'limit' | 'none' {
  const full = usedBytes >= allowedBytes * fullShare;
  if (!full) return 'none';
  return allowedBytes < limitBytes * fullShare ? 'disk' : 'limit';
}

const fullShare = 0.9;

export interface RepairProgress {
  readonly waiting: number;
  readonly running: number;
  readonly doneBytes: number;
  readonly bytesPerSecond: number;
}

export interface RepairSummary {
  readonly active: boolean;
  readonly text: string;
  readonly detail: string;
}

export function formatRepair({
  waiting,
  running,
  doneBytes,
  bytesPerSecond,
}: RepairProgress): RepairSummary {
  const done = doneBytes > 0 ? `${bytes(doneBytes)} repaired by this tab so far.` : '';
  if (running > 0) {
    return {
      active: true,
      text: `${plural(running, 'object')} being repaired, ${bytes(bytesPerSecond)}/s`,
      detail: waiting > 0 ? `${plural(waiting, 'more is', 'more are')} queued.` : done,
    };
  }
  if (waiting > 0)
    return {
      active: true,
      text: `${plural(waiting, 'object is', 'objects are')} queued for repair`,
      detail: done,
    };
  return {
    active: false,
    text: 'Nothing needs repair',
    detail: done || 'Lost slices are rebuilt automatically.',
  };
}

/** Why a file is too large to upload; null if it is not. */
export function uploadSizeError(
  name: string,
  size: number,
  allowedBytes: number | null,
  objectBytesMax: number,
): string | null {
  if (size > objectBytesMax)
    return `${name} is ${bytes(size)}, but the maximum object size is ${bytes(objectBytesMax)}.`;
  if (allowedBytes !== null && size > allowedBytes)
    return `${name} is ${bytes(size)}, more than the ${bytes(allowedBytes)} this browser is allowed to use: allow more on the Donate page, or upload a smaller file.`;
  return null;
}

/** Describes forged data with abbreviated ids, and its age in whole minutes. */
export function formatForgery(what: string, agoMs: number): string {
  const when = agoMs < 60_000 ? 'just now' : `${duration(Math.floor(agoMs / 60_000) * 60_000)} ago`;
  return `${what.replaceAll(/[0-9a-f]{64}/g, (id) => `${id.slice(0, 8)}…`)}, ${when}`;
}

export interface OwnerSum {
  readonly by: string;
  readonly objects: number;
  readonly heldHereBytes: number;
  /** How many have a missing or offline slice. */
  readonly short: number;
}

/** Totals per owner, most bytes first. */
export function sumByOwner(
  objects: readonly {
    readonly by: string;
    readonly heldHereBytes: number;
    readonly online: number;
    readonly n: number;
  }[],
): readonly OwnerSum[] {
  const sums = new Map<string, { objects: number; heldHereBytes: number; short: number }>();
  for (const { by, heldHereBytes, online, n } of objects) {
    const sum = sums.get(by) ?? { objects: 0, heldHereBytes: 0, short: 0 };
    sum.objects++;
    sum.heldHereBytes += heldHereBytes;
    if (online < n) sum.short++;
    sums.set(by, sum);
  }
  return [...sums]
    .map(([by, sum]) => ({ by, ...sum }))
    .toSorted((a, b) => b.heldHereBytes - a.heldHereBytes || (a.by < b.by ? -1 : 1));
}

/** `more`: the listing was truncated. */
export function formatStoredSummary(
  objects: number,
  more: boolean,
  owners: number,
  heldHereBytes: number,
): string {
  const of = more ? `${count(objects)} or more objects` : plural(objects, 'object');
  return `${of} of ${plural(owners, 'person', 'people')}, ${bytes(heldHereBytes)} in this browser`;
}

const kinds: readonly (readonly [RegExp, string])[] = [
  [/^image\//, 'image'],
  [/^video\//, 'video'],
  [/^audio\//, 'sound'],
  [/^text\/csv/, 'table'],
  [/javascript/, 'code'],
  [/json$/, 'JSON'],
  [/pdf$/, 'PDF'],
  [/zip|compressed|x-tar/, 'archive'],
  [/^text\//, 'text'],
];

/** A one-word label for a media type. */
export const mediaTypeLabel = (type: string): string =>
  kinds.find(([pattern]) => pattern.test(type))?.[1] ?? 'file';
