// Releases up to 0.6.0 kept the tab's draft in sessionStorage, and the profile's last one in
// localStorage, both in the format of a saved job.
import {
  localStorageIfAllowed,
  sessionStorageIfAllowed,
} from '../../../../adapters/storage/site-data.ts';
import type { Draft } from '../draft.ts';
import { draftFromText } from '../draft-serialization.ts';

function take(storage: Storage | undefined, key: string): string | undefined {
  const text = storage?.getItem(key) ?? undefined;
  storage?.removeItem(key);
  return text;
}

function draftIn(text: string | undefined): Draft | undefined {
  try {
    return text === undefined ? undefined : draftFromText(text);
  } catch {
    // Those releases could not open it either.
    return undefined;
  }
}

/** Removes the drafts from there, so the caller has to store them. */
export function takeEarlierDrafts(): { own: Draft | undefined; last: Draft | undefined } {
  const own = take(sessionStorageIfAllowed(), 'lull-draft');
  const last = take(localStorageIfAllowed(), 'lull-draft-left');
  return { own: draftIn(own), last: last === own ? undefined : draftIn(last) };
}
