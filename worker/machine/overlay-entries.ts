// Mounts a job's packed files as the lower layer of an overlay file system. An entry is copied up
// when it is first used, so neither a new machine nor a snapshot grows with the number of files.
import type { ListedFolder } from '../../web/data/values/pack-listing.ts';
import { datedAt, type Entry, type Folder, type FolderEntries } from './file-system.ts';

export interface LowerLayer {
  /** The root is first. */
  readonly folders: readonly ListedFolder[];
  readonly files: readonly { readonly bytes: number; readonly modified?: number | undefined }[];
  /** The number by which the machine asks its host for the first of `files`. */
  readonly firstFile: number;
}

/** What a snapshot needs besides the upper layer. */
export interface OverlayState {
  readonly folder: number;
  /** The names of the lower layer that were removed. */
  readonly whiteouts: readonly string[];
}

/** Far above the ids that a machine assigns. */
export const firstLowerId = 2 ** 30;

export class OverlayEntries implements FolderEntries {
  readonly #lower: ListedFolder;
  readonly #whiteouts: Set<string>;

  constructor(
    private readonly layer: LowerLayer,
    { folder, whiteouts }: OverlayState,
    private readonly upper: FolderEntries = new Map(),
  ) {
    this.#lower = layer.folders[folder]!;
    this.#whiteouts = new Set(whiteouts);
  }

  get state(): OverlayState {
    return { folder: this.#lower.index, whiteouts: [...this.#whiteouts] };
  }

  get size(): number {
    return this.keys().length;
  }

  has(name: string): boolean {
    return this.upper.has(name) || this.#isInLower(name);
  }

  get(name: string): Entry | undefined {
    const entry = this.peek(name);
    if (entry !== undefined) this.upper.set(name, entry);
    return entry;
  }

  peek(name: string): Entry | undefined {
    if (this.upper.has(name) || !this.#isInLower(name)) return this.upper.get(name);
    const { files, firstFile } = this.layer;
    const listed = this.#lower.entries.get(name)!;
    if (typeof listed === 'number') {
      const { bytes: size, modified } = files[listed]!;
      const id = firstLowerId + listed;
      return { kind: 'shared', id, file: firstFile + listed, size, ...datedAt(modified) };
    }
    const entries = new OverlayEntries(this.layer, { folder: listed.index, whiteouts: [] });
    return { kind: 'folder', id: firstLowerId + files.length + listed.index, entries };
  }

  set(name: string, entry: Entry): void {
    this.upper.set(name, entry);
  }

  delete(name: string): void {
    this.upper.delete(name);
    if (this.#isInLower(name)) this.#whiteouts.add(name);
  }

  keys(): string[] {
    return [
      ...[...this.#lower.entries.keys()].filter((name) => !this.#whiteouts.has(name)),
      ...[...this.upper.keys()].filter((name) => !this.#isInLower(name)),
    ];
  }

  [Symbol.iterator](): Iterator<[string, Entry]> {
    return this.upper[Symbol.iterator]();
  }

  #isInLower(name: string): boolean {
    return this.#lower.entries.has(name) && !this.#whiteouts.has(name);
  }
}

/** Folders that both have are merged. Otherwise the machine's own entries win. */
export function mountLowerLayer(
  folder: Folder,
  layer: LowerLayer,
  lower: ListedFolder = layer.folders[0]!,
): void {
  for (const [name, entry] of folder.entries) {
    const below = lower.entries.get(name);
    if (entry.kind === 'folder' && typeof below === 'object') mountLowerLayer(entry, layer, below);
  }
  const state = { folder: lower.index, whiteouts: [] };
  folder.entries = new OverlayEntries(layer, state, folder.entries);
}
