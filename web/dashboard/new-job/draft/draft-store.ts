// Holds the form's draft outside the page and in browser storage, so that navigating away loses
// nothing.
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import {
  localStorageIfAllowed,
  sessionStorageIfAllowed,
} from '../../../adapters/storage/site-data.ts';
import { runtimes } from '../../../kernel/lib/jobs/runtimes.ts';
import { emptyDraft, type Draft } from './draft.ts';
import { draftFromText, draftToText } from './draft-serialization.ts';
import { emptyInput, isUntouched } from './input-draft.ts';

export interface DraftState {
  readonly draft: Draft;
  /** The draft before the last prefill, for undo. */
  readonly before: Draft | null;
  /** A message on where the content came from; '' if it was typed here. */
  readonly from: string;
  /** An unsubmitted draft from another tab. */
  readonly left: Draft | null;
}

const key = 'lull-draft';
/** The profile's latest unsubmitted draft, because a closed tab's session storage is lost. */
const unsubmittedKey = 'lull-draft-left';
/** Larger drafts are not saved, as that would slow the page. */
const storedCharactersMax = 1_000_000;

/** null if nothing is stored, or an older version stored something incompatible. */
function read(from: Storage | undefined, name: string): Draft | null {
  try {
    const text = from?.getItem(name) ?? null;
    return text === null ? null : draftFromText(text);
  } catch {
    return null;
  }
}

function initialState(): DraftState {
  const own = read(sessionStorageIfAllowed(), key);
  const left = own === null ? read(localStorageIfAllowed(), unsubmittedKey) : null;
  return { draft: own ?? emptyDraft, before: null, from: '', left };
}

const store = createStore<DraftState>(initialState);
let saving: ReturnType<typeof setTimeout> | undefined;
/** Identifies the latest `fill`. Earlier ones are discarded when they finish. */
let latestFill: object | undefined;
store.subscribe(({ draft }) => {
  clearTimeout(saving);
  saving = setTimeout(() => {
    try {
      const text = draftToText(draft, true);
      if (text.length > storedCharactersMax) return;
      sessionStorageIfAllowed()?.setItem(key, text);
      if (!isPristine(draft)) localStorageIfAllowed()?.setItem(unsubmittedKey, text);
    } catch {
      // Without storage, the draft lasts until the page closes.
    }
  }, 400);
});

export const draftStore = {
  current: (): DraftState => store.getState(),
  change: (part: Partial<Draft>) =>
    store.setState((state) => ({ draft: { ...state.draft, ...part } })),
  /**
   * Fills the form from `load`, preserving edits made in the meantime; `undo` restores the previous
   * draft. Resolves to null if superseded or cancelled.
   * @throws what `load` throws, unless superseded or cancelled
   */
  async fill<T extends { readonly draft: Draft; readonly from: string }>(
    load: () => Promise<T>,
  ): Promise<T | null> {
    const own = (latestFill = {});
    const initial = store.getState().draft;
    try {
      const filled = await load();
      if (latestFill !== own) return null;
      store.setState(({ draft: now }) => ({
        draft: withChanges(filled.draft, initial, now),
        before: now,
        from:
          now === initial ? filled.from : `${filled.from} Your edits in the meantime were kept.`,
      }));
      return filled;
    } catch (error) {
      if (latestFill !== own) return null;
      throw error;
    }
  },
  /** Cancels a pending `fill`. */
  cancelFill: () => {
    latestFill = undefined;
  },
  undo: () => {
    draftStore.cancelFill();
    store.setState(({ draft, before }) => ({ draft: before ?? draft, before: null, from: '' }));
  },
  /**
   * Clears the form after a submission, unless it was edited since. Returns whether it was cleared.
   */
  submitted: (draft: Draft): boolean => {
    if (store.getState().draft !== draft) return false;
    // The next job probably uses the same runtime.
    store.setState({ draft: { ...emptyDraft, runtime: draft.runtime }, before: null, from: '' });
    draftStore.discardUnsubmitted();
    return true;
  },
  restoreUnsubmitted: () => {
    draftStore.cancelFill();
    store.setState(({ draft, left }) => ({
      draft: left ?? draft,
      before: draft,
      from: 'Restored from another tab.',
      left: null,
    }));
  },
  discardUnsubmitted: () => {
    store.setState({ left: null });
    localStorageIfAllowed()?.removeItem(unsubmittedKey);
  },
};

/**
 * Fields that are preserved together, so that a chosen file is not read with a sample's input type,
 * nor Python as JavaScript.
 */
const fieldGroups: readonly (readonly (keyof Draft)[])[] = [
  Object.keys(emptyInput) as (keyof Draft)[],
  ['runtime', 'code', 'modules', 'entryPath', 'files'],
];

/** `draft`, with the edits from `before` to `now` applied. */
function withChanges(draft: Draft, before: Draft, now: Draft): Draft {
  const isChanged = (key: keyof Draft) => now[key] !== before[key];
  const keys = Object.keys(draft) as readonly (keyof Draft)[];
  const preserved = keys.filter((key) =>
    (fieldGroups.find((each) => each.includes(key)) ?? [key]).some(isChanged),
  );
  return { ...draft, ...Object.fromEntries(preserved.map((key) => [key, now[key]])) };
}

export const useDraft = (): DraftState => useStore(store);
export const isPristine = (draft: Draft): boolean =>
  draft.name === '' &&
  draft.files.length === 0 &&
  runtimes.every((runtime) => draft.code[runtime] === emptyDraft.code[runtime]) &&
  isUntouched(draft);
