// The drafts of a tab: which one the form shows, and which others there are. It lives outside the
// page, so that navigating away loses nothing.
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import { sessionStorageIfAllowed, tabChannel } from '../../../adapters/storage/site-data.ts';
import { publicNetwork } from '../../../lib/identity/network-key-derivation.ts';
import { emptyDraft, type Draft } from './draft.ts';
import { deleteDraft, listDrafts, type DraftHead } from './storage/draft-database.ts';
import { takeEarlierDrafts } from './storage/earlier-drafts.ts';
import { OpenDraft } from './storage/open-draft.ts';
import { dropEdits, leftEdits } from './storage/unsaved-edits.ts';

export interface DraftState {
  readonly draft: Draft;
  /** Identifies the shown draft in this tab, across its edits. */
  readonly key: string;
  readonly head: DraftHead;
  /** A message on where the content came from; '' if it was typed here. */
  readonly from: string;
  /** Another draft is being loaded, and will take this one's place in the form. */
  readonly isOpening: boolean;
  readonly isCopyingFiles: boolean;
  /** Another tab has changed the stored draft, so this one has become a copy. */
  readonly isCopy: boolean;
  /** Why the draft would not survive a reload whole; '' if it would. */
  readonly problem: string;
  /** The shown draft and all others that hold work, oldest first. */
  readonly list: readonly DraftHead[];
  /** The number of drafts that only other networks show. */
  readonly elsewhere: number;
}

/** sessionStorage has under this key the id of the draft that a reload shows again. */
const shownKey = 'lull-draft-shown';
/** Until then, the tab that has stored a draft without work may still be reloaded. */
const untouchedMsMax = 7 * 86_400_000;

export class DraftStore {
  readonly #owner = {
    network: publicNetwork,
    onProgress: (written?: DraftHead) => {
      if (written !== undefined) {
        this.#heads.set(written.id, written);
        this.#otherTabs?.postMessage(null);
      }
      this.#publish();
    },
  };
  #shown = new OpenDraft(this.#owner, emptyDraft);
  /** Drafts stay in memory, because they may be unsaved, or have a submission under way. */
  readonly #open = new Set([this.#shown]);
  /** What the database has, by id. */
  #heads = new Map<string, DraftHead>();
  #from = '';
  /** Identifies the latest load. Earlier ones are discarded when they finish. */
  #opening: object | undefined;
  #isRestoring = Boolean(sessionStorageIfAllowed()?.getItem(shownKey));
  #started: Promise<void> | undefined;
  #otherTabs: BroadcastChannel | undefined;
  readonly states = createStore<DraftState>(() => this.#state());

  /** Loads the list, and the draft that the tab showed before a reload. Later calls only wait. */
  start(network: string): Promise<void> {
    return (this.#started ??= this.#start(network));
  }

  current(): DraftState {
    return this.states.getState();
  }

  /** The latest content of a draft that the form has shown; undefined if it has been deleted. */
  draftAt(key: string): Draft | undefined {
    return this.#withKey(key)?.draft;
  }

  /** Edits the draft with this `key`, even if the form now shows another. */
  change(part: Partial<Draft>, key = this.#shown.key): void {
    void this.#withKey(key)?.edit(part);
    this.#publish();
  }

  /**
   * Shows what `load` returns as a new draft. Resolves to null if superseded or cancelled.
   * @throws what `load` throws, unless superseded or cancelled
   */
  fill<T extends { readonly draft: Draft; readonly from: string }>(
    load: () => Promise<T>,
  ): Promise<T | null> {
    return this.#load(load, ({ draft, from }) => {
      this.#show(new OpenDraft(this.#owner, draft), from);
      void this.#shown.save();
    });
  }

  /** Shows a draft of the list. @throws Error with a user-facing message */
  async switchTo(id: string): Promise<void> {
    if (id === this.#shown.head.id) return this.cancelFill();
    const load = async () => {
      const open = await this.#find(id);
      if (open === undefined) throw new Error('Another tab has submitted or deleted that draft.');
      return open;
    };
    await this.#load(load, (open) => this.#show(open));
  }

  /** Keeps the shown draft in the form, whatever is being loaded. */
  cancelFill(): void {
    [this.#opening, this.#isRestoring] = [undefined, false];
    this.#publish();
  }

  /** Shows an empty form. The next job probably uses the same runtime. */
  showBlank(): void {
    this.#opening = undefined;
    this.#show(this.#blank());
  }

  /** Deletes the shown draft with its files. */
  async deleteShown(): Promise<void> {
    await this.#discard(this.#shown);
    // It may have been in the way of the others.
    for (const open of this.#open) if (open.problem !== '') void open.save();
  }

  /**
   * Deletes a draft after its submission, unless it was edited since. Returns whether the form
   * showed it.
   */
  submitted(draft: Draft): boolean {
    const open = [this.#shown, ...this.#open].find((each) => each.draft === draft);
    const isShown = open === this.#shown && this.#opening === undefined;
    // If that fails, the draft is listed again, where the user can delete it.
    if (open !== undefined) this.#discard(open).catch(() => undefined);
    return isShown;
  }

  /** Resolves when every draft is written, or has a problem. */
  async saved(): Promise<void> {
    const unsaved = [...this.#open].filter(({ head, isSaved }) => head.hasWork && !isSaved);
    await Promise.all(unsaved.map((open) => open.save()));
  }

  /** Saves without waiting, as a closing page must. Returns false if work would be lost. */
  saveNow(): boolean {
    return [...this.#open].map((open) => open.saveNow()).every(Boolean);
  }

  async #start(network: string): Promise<void> {
    this.#owner.network = network;
    const blank = this.#shown;
    const shownId = sessionStorageIfAllowed()?.getItem(shownKey);
    addEventListener('beforeunload', (event) => this.saveNow() || event.preventDefault());
    // Phones close a page without the event above.
    addEventListener('pagehide', () => this.saveNow());
    this.#otherTabs = tabChannel('lull-drafts');
    this.#otherTabs?.addEventListener('message', () => void this.#list());

    const left = leftEdits().filter(([, { head }]) => this.#isVisible(head));
    const { own, last } = takeEarlierDrafts();
    if (last !== undefined) this.#adopt(last);
    let restored = own && this.#adopt(own);
    for (const [key, edits] of left) {
      const open = await OpenDraft.recover(this.#owner, edits);
      if (edits.head.id === shownId) restored = open;
      if (open === restored || open.head.hasWork) this.#keep(open);
      dropEdits(key);
    }
    await this.#list();
    const head = this.#heads.get(shownId ?? '');
    if (restored === undefined && head !== undefined && this.#isVisible(head))
      restored = await this.#find(head.id).catch(() => undefined);
    this.#isRestoring = false;
    if (restored !== undefined && this.#shown === blank && !blank.head.hasWork)
      this.#show(restored);
    this.#publish();
    for (const old of this.#heads.values())
      if (!old.hasWork && old !== head && Date.now() - old.editedAt > untouchedMsMax)
        await deleteDraft(old).catch(() => undefined);
  }

  #adopt(draft: Draft): OpenDraft {
    const open = new OpenDraft(this.#owner, draft);
    void open.edit({});
    this.#keep(open);
    return open;
  }

  /** Takes over a draft that only this tab has. */
  #keep(open: OpenDraft): void {
    this.#open.add(open);
    open.saveNow();
    void open.save();
  }

  async #list(): Promise<void> {
    // Without a database, the list has the drafts in memory, and each of them reports the problem.
    const heads = await listDrafts().catch(() => []);
    this.#heads = new Map(heads.map((head) => [head.id, head]));
    this.#publish();
  }

  /** Takes the draft from memory, unless another tab has written a newer one. */
  async #find(id: string): Promise<OpenDraft | undefined> {
    const open = [...this.#open].findLast(({ head }) => head.id === id);
    const isLatest = !open?.isSaved || open.head.revision === this.#heads.get(id)?.revision;
    return open !== undefined && isLatest ? open : OpenDraft.read(this.#owner, id);
  }

  async #load<T>(load: () => Promise<T>, show: (loaded: T) => void): Promise<T | null> {
    const own = (this.#opening = {});
    this.#publish();
    try {
      const loaded = await load();
      if (this.#opening !== own) return null;
      show(loaded);
      return loaded;
    } catch (error) {
      if (this.#opening !== own) return null;
      throw error;
    } finally {
      if (this.#opening === own) this.cancelFill();
    }
  }

  #withKey(key: string): OpenDraft | undefined {
    return [...this.#open].find((open) => open.key === key);
  }

  #blank(): OpenDraft {
    return new OpenDraft(this.#owner, { ...emptyDraft, runtime: this.#shown.draft.runtime });
  }

  #show(open: OpenDraft, from = ''): void {
    const before = this.#shown;
    [this.#shown, this.#from, this.#isRestoring] = [open, from, false];
    this.#open.add(open);
    if (!before.head.hasWork && this.#open.has(before))
      this.#discard(before).catch(() => undefined);
    this.#publish();
  }

  async #discard(open: OpenDraft): Promise<void> {
    this.#open.delete(open);
    this.#heads.delete(open.head.id);
    if (open === this.#shown) this.#show(this.#blank());
    try {
      await open.discard();
      this.#otherTabs?.postMessage(null);
    } finally {
      await this.#list();
    }
  }

  /** A draft may move from the public network into a private one, but never out of one. */
  #isVisible({ network }: DraftHead): boolean {
    return network === this.#owner.network || network === publicNetwork;
  }

  #state(): DraftState {
    const { draft, key, head, isCopyingFiles, isCopy, problem } = this.#shown;
    const heads = new Map(this.#heads);
    for (const open of this.#open) if (!open.isSaved) heads.set(open.head.id, open.head);
    heads.delete(head.id);
    const others = [...heads.values()].filter(({ hasWork }) => hasWork);
    const visible = others.filter((other) => this.#isVisible(other));
    return {
      draft,
      key,
      head,
      from: this.#from,
      isOpening: this.#isRestoring || this.#opening !== undefined,
      isCopyingFiles,
      isCopy,
      problem,
      list: [...visible, head].toSorted((a, b) => a.createdAt - b.createdAt),
      elsewhere: others.length - visible.length,
    };
  }

  #publish(): void {
    this.states.setState(this.#state());
    if (this.#isRestoring) return;
    try {
      sessionStorageIfAllowed()?.setItem(shownKey, this.#shown.head.id);
    } catch {
      // After a reload, the draft is then only in the list.
    }
  }
}

export const draftStore = new DraftStore();
export const useDraft = (): DraftState => useStore(draftStore.states);
