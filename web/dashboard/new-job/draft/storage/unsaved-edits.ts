// A closing page cannot wait for IndexedDB, so it leaves the edits that are not written yet in
// localStorage, which is synchronous. The next page that shows the form takes them from there.
import { localStorageIfAllowed } from '../../../../adapters/storage/site-data.ts';
import type { DraftHead } from './draft-database.ts';
import type { PackedDraft } from './packed-draft.ts';

export interface UnsavedEdits {
  readonly head: DraftHead;
  /** The stored revisions that they apply to: a write may have been under way. */
  readonly over: readonly string[];
  readonly fields: Partial<PackedDraft>;
}

const prefix = 'lull-draft-edits ';

/** Returns false if they do not fit, or storage is blocked. */
export function leaveEdits(key: string, edits: UnsavedEdits): boolean {
  try {
    localStorageIfAllowed()!.setItem(prefix + key, JSON.stringify(edits));
    return true;
  } catch {
    return false;
  }
}

export const dropEdits = (key: string): void => localStorageIfAllowed()?.removeItem(prefix + key);

/** The edits that pages have left, by their keys. */
export function leftEdits(): [key: string, edits: UnsavedEdits][] {
  return Object.entries<string>(localStorageIfAllowed() ?? {})
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, json]) => [key.slice(prefix.length), JSON.parse(json) as UnsavedEdits]);
}
