// A draft in a tab's memory, which writes each edit through to the database.
import { bytes } from '../../../../data/text/format.ts';
import { readFileBytes } from '../../../sources/read-file-bytes.ts';
import { emptyDraft, isPristine, type Draft } from '../draft.ts';
import { withEdit } from '../input-draft.ts';
import {
  chunkBytesMax,
  deleteDraft,
  readDraft,
  readFiles,
  writeChunks,
  writeDraft,
  type DraftHead,
  type FileChunk,
} from './draft-database.ts';
import { packDraft, unpackDraft } from './packed-draft.ts';
import { dropEdits, leaveEdits, type UnsavedEdits } from './unsaved-edits.ts';

/** The copies share the browser's quota with jobs and their results. */
const filesBytesMax = 2 ** 30;
const bytesPerWrite = 16 * chunkBytesMax;
const filesPerWrite = 256;

export interface DraftOwner {
  /** The id of the tab's network. */
  readonly network: string;
  /** Called when the state of saving has changed, with the head if one was written. */
  onProgress(written?: DraftHead): void;
}

interface Version {
  readonly draft: Draft;
  readonly revision: string;
}

export class OpenDraft {
  /** Identifies the draft in this tab. Unlike the head's id, it never changes. */
  readonly key: string = crypto.randomUUID();
  head: DraftHead;
  /** Another tab has changed the stored draft, so this one has become a copy. */
  isCopy = false;
  /** What the database has. */
  #stored: Version | undefined;
  /** What the latest write has, which may still be under way. */
  #writing: Version | undefined;
  /** The local files of the stored draft, by their ids. */
  #files = new Map<string, File>();
  /** How much of each file the database has. */
  #copiedBytes = new Map<string, number>();
  /** Why a file is not copied. */
  #omitted = new Map<string, string>();
  #failure = '';
  #saving: Promise<void> | undefined;
  #isDiscarded = false;

  constructor(
    private readonly owner: DraftOwner,
    public draft: Draft,
  ) {
    const now = Date.now();
    this.head = {
      id: crypto.randomUUID(),
      revision: '',
      network: owner.network,
      name: draft.name,
      createdAt: now,
      editedAt: now,
      hasWork: false,
    };
  }

  /** Resolves to undefined if the draft has been deleted. */
  static async read(owner: DraftOwner, id: string): Promise<OpenDraft | undefined> {
    const stored = await readDraft(id);
    if (stored === undefined) return undefined;
    const contents = await readFiles(id);
    const open = new OpenDraft(owner, await unpackDraft(stored.packed, contents));
    open.head = stored.head;
    open.#stored = { draft: open.draft, revision: stored.head.revision };
    open.#files = packDraft(open.draft).files;
    for (const [file, { size }] of contents) open.#copiedBytes.set(file, size);
    return open;
  }

  /** Applies the edits that a closed page has left. */
  static async recover(owner: DraftOwner, { head, over, fields }: UnsavedEdits) {
    // Without a database, the edits are all that there is of the draft.
    const stored = await OpenDraft.read(owner, head.id).catch(() => undefined);
    const open = stored ?? new OpenDraft(owner, emptyDraft);
    const { packed, files } = packDraft(open.draft);
    if (!over.includes(open.head.revision)) open.#stored = undefined;
    open.draft = await unpackDraft({ ...packed, ...fields }, files);
    open.head = head;
    return open;
  }

  /** Why the draft would not survive a reload whole; '' if it would. */
  get problem(): string {
    return this.#failure || ([...this.#omitted.values()][0] ?? '');
  }

  get isCopyingFiles(): boolean {
    return this.#failure === '' && this.#uncopied().length > 0;
  }

  /** Whether the database has all of it, at the head's revision. */
  get isSaved(): boolean {
    return this.#stored?.draft === this.draft && this.problem === '' && !this.isCopyingFiles;
  }

  edit(part: Partial<Draft>): Promise<void> {
    this.draft = withEdit(this.draft, part);
    this.head = {
      ...this.head,
      network: this.owner.network,
      name: this.draft.name,
      hasWork: !isPristine(this.draft),
      editedAt: Date.now(),
    };
    return this.save();
  }

  /** Never rejects: a failure shows in `problem`, and the next edit tries again. */
  save(): Promise<void> {
    return (this.#saving ??= this.#saveAll());
  }

  /** Saves what it can without waiting. Returns false if closing the page now would lose work. */
  saveNow(): boolean {
    if (this.isSaved || this.#isDiscarded) return true;
    const stored = this.#stored ?? { draft: emptyDraft, revision: '' };
    const versions = [stored, this.#writing ?? stored];
    const { packed, files } = packDraft(this.draft);
    const edited = Object.entries(packed).filter(([key]) =>
      versions.some(({ draft }) => draft[key as keyof Draft] !== this.draft[key as keyof Draft]),
    );
    const over = versions.map(({ revision }) => revision);
    const hasText =
      edited.length === 0 ||
      leaveEdits(this.key, { head: this.head, over, fields: Object.fromEntries(edited) });
    const hasFiles = [...files].every(([id, file]) => !this.#lacks(id, file));
    return !this.head.hasWork || (hasText && hasFiles);
  }

  /** Deletes the stored draft, unless another tab has changed it. */
  async discard(): Promise<void> {
    this.#isDiscarded = true;
    dropEdits(this.key);
    await this.#saving;
    if (this.#stored !== undefined)
      await deleteDraft({ id: this.head.id, revision: this.#stored.revision });
  }

  /** Text goes first, so that it never waits for a large file. */
  async #saveAll(): Promise<void> {
    // The edits of one event are written together.
    await Promise.resolve();
    try {
      while (!this.#isDiscarded) {
        if (this.#stored?.draft !== this.draft) await this.#write();
        else if (this.#uncopied().length > 0) await this.#copySome();
        else break;
      }
      this.#failure = '';
    } catch (error) {
      this.#failure = failureMessageOf(error);
    }
    this.#saving = undefined;
    this.owner.onProgress();
  }

  async #write(): Promise<void> {
    const { draft } = this;
    const { packed, files } = packDraft(draft);
    const head = { ...this.head, revision: crypto.randomUUID() };
    this.#writing = { draft, revision: head.revision };
    const dropped = [...this.#copiedBytes.keys()].filter((id) => !files.has(id));
    const outcome = await writeDraft(head, packed, this.#stored?.revision, dropped);
    if (outcome !== 'written') {
      this.isCopy ||= outcome === 'changed';
      this.head = { ...this.head, id: crypto.randomUUID(), createdAt: Date.now() };
      this.#stored = undefined;
      this.#copiedBytes.clear();
      return;
    }
    this.head = { ...this.head, revision: head.revision };
    this.#stored = this.#writing;
    this.#files = files;
    for (const id of dropped) this.#copiedBytes.delete(id);
    this.#omitLargeFiles();
    if (draft === this.draft) dropEdits(this.key);
    this.owner.onProgress(head);
  }

  #omitLargeFiles(): void {
    this.#omitted.clear();
    let total = 0;
    for (const [id, { name, size }] of this.#files)
      if (total + size <= filesBytesMax) total += size;
      else
        this.#omitted.set(
          id,
          `A draft keeps at most ${bytes(filesBytesMax)} of files, so after a reload you have to choose ${name} again.`,
        );
  }

  #lacks(id: string, { size }: File): boolean {
    return (this.#copiedBytes.get(id) ?? 0) < size;
  }

  #uncopied(): [id: string, file: File][] {
    return [...this.#files].filter(([id, file]) => this.#lacks(id, file) && !this.#omitted.has(id));
  }

  async #copySome(): Promise<void> {
    const chunks: FileChunk[] = [];
    let total = 0;
    for (const [id, file] of this.#uncopied().slice(0, filesPerWrite))
      try {
        let offset = this.#copiedBytes.get(id) ?? 0;
        for (; offset < file.size && total < bytesPerWrite; offset += chunkBytesMax) {
          const chunk = await readFileBytes(file, offset, offset + chunkBytesMax);
          if (chunk.length === 0) throw new Error(`${file.name} has changed. Choose it again.`);
          chunks.push({ file: id, offset, bytes: chunk });
          total += chunk.length;
        }
      } catch (error) {
        this.#omitted.set(id, (error as Error).message);
      }
    await writeChunks(this.head.id, chunks);
    for (const { file, offset, bytes: chunk } of chunks)
      this.#copiedBytes.set(file, offset + chunk.length);
  }
}

function failureMessageOf(error: unknown): string {
  const isFull = (error as Partial<Error> | null)?.name === 'QuotaExceededError';
  return isFull
    ? 'This draft is not saved, because the browser’s storage is full. Delete other drafts, or press Save as file.'
    : 'This draft is not saved, because the browser does not let this site store it. Press Save as file before you close the tab.';
}
