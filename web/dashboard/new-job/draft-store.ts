// Holds the form's draft outside the page and in browser storage, so that navigating away loses nothing.
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import { profileTexts, tabTexts } from '../../adapters/site-data.ts';
import { runtimes } from '../../kernel/lib/runtimes.ts';
import { emptyDraft, type Draft } from './draft.ts';
import { draftFromText, draftToText } from './draft-file.ts';
import { emptyInput, isUntouched } from './input-draft.ts';

export interface Held {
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
const leftKey = 'lull-draft-left';
/** Larger drafts are not saved, as that would slow the page. */
const keptCharactersMax = 1_000_000;

/** null if nothing is stored, or an older version stored something incompatible. */
function read(from: Storage | undefined, name: string): Draft | null {
  try {
    const text = from?.getItem(name) ?? null;
    return text === null ? null : draftFromText(text);
  } catch {
    return null;
  }
}

function begin(): Held {
  const own = read(tabTexts(), key);
  const left = own === null ? read(profileTexts(), leftKey) : null;
  return { draft: own ?? emptyDraft, before: null, from: '', left };
}

const store = createStore<Held>(begin);
let saving: ReturnType<typeof setTimeout> | undefined;
/** Identifies the latest `fill`. Earlier ones are discarded when they finish. */
let wish: object | undefined;
store.subscribe(({ draft }) => {
  clearTimeout(saving);
  saving = setTimeout(() => {
    try {
      const text = draftToText(draft, true);
      if (text.length > keptCharactersMax) return;
      tabTexts()?.setItem(key, text);
      if (!isPristine(draft)) profileTexts()?.setItem(leftKey, text);
    } catch {
      // Without storage, the draft lasts until the page closes.
    }
  }, 400);
});

export const draftStore = {
  current: (): Held => store.getState(),
  change: (part: Partial<Draft>) => store.setState((held) => ({ draft: { ...held.draft, ...part } })),
  /**
   * Fills the form from `load`, preserving edits made in the meantime; `undo` restores the previous draft. Resolves to null if superseded or cancelled.
   * @throws what `load` throws, unless superseded or cancelled
   */
  async fill<T extends { readonly draft: Draft; readonly from: string }>(load: () => Promise<T>): Promise<T | null> {
    const own = (wish = {});
    const asked = store.getState().draft;
    try {
      const filled = await load();
      if (wish !== own) return null;
      store.setState(({ draft: now }) => ({
        draft: withChanges(filled.draft, asked, now),
        before: now,
        from: now === asked ? filled.from : `${filled.from} Your edits in the meantime were kept.`,
      }));
      return filled;
    } catch (error) {
      if (wish !== own) return null;
      throw error;
    }
  },
  /** Cancels a pending `fill`. */
  cancelFill: () => {
    wish = undefined;
  },
  undo: () => {
    draftStore.cancelFill();
    store.setState(({ draft, before }) => ({ draft: before ?? draft, before: null, from: '' }));
  },
  /** Clears the form after a submission, unless it was edited since. Returns whether it was cleared. */
  submitted: (draft: Draft): boolean => {
    if (store.getState().draft !== draft) return false;
    // The next job probably uses the same runtime.
    store.setState({ draft: { ...emptyDraft, runtime: draft.runtime }, before: null, from: '' });
    draftStore.discardUnsubmitted();
    return true;
  },
  restoreUnsubmitted: () => {
    draftStore.cancelFill();
    store.setState(({ draft, left }) => ({ draft: left ?? draft, before: draft, from: 'Restored from another tab.', left: null }));
  },
  discardUnsubmitted: () => {
    store.setState({ left: null });
    profileTexts()?.removeItem(leftKey);
  },
};

/** Fields that are preserved together, so that a chosen file is not read with a sample's input type, nor Python as JavaScript. */
const choices: readonly (readonly (keyof Draft)[])[] = [Object.keys(emptyInput) as (keyof Draft)[], ['runtime', 'code', 'files']];

/** `draft`, with the edits from `before` to `now` applied. */
function withChanges(draft: Draft, before: Draft, now: Draft): Draft {
  const isChanged = (key: keyof Draft) => now[key] !== before[key];
  const keys = Object.keys(draft) as readonly (keyof Draft)[];
  const stays = keys.filter((key) => (choices.find((each) => each.includes(key)) ?? [key]).some(isChanged));
  return { ...draft, ...Object.fromEntries(stays.map((key) => [key, now[key]])) };
}

export const useDraft = (): Held => useStore(store);
export const isPristine = (draft: Draft): boolean =>
  draft.name === '' &&
  draft.files.length === 0 &&
  runtimes.every((runtime) => draft.code[runtime] === emptyDraft.code[runtime]) &&
  isUntouched(draft);
