// A tree of files in memory.
import { dirname } from 'pathe';
import type { FileStats } from '../host.ts';

export type FileContent = string | Uint8Array<ArrayBuffer>;

const bytesOf = (content: FileContent) =>
  typeof content === 'string' ? new TextEncoder().encode(content) : content;

/** Paths are absolute and normalized. Those of folders may end in a slash. */
export class MemoryFiles {
  readonly #files = new Map<string, FileContent>();
  readonly #folders = new Set(['/']);

  add(folder: string, files: Iterable<readonly [path: string, content: FileContent]>): void {
    for (const [path, content] of files) {
      const file = `${folder}/${path}`;
      this.#files.set(file, content);
      for (let above = dirname(file); !this.#folders.has(above); above = dirname(above))
        this.#folders.add(above);
    }
  }

  isFile(path: string): boolean {
    return this.#files.has(path);
  }

  isFolder(path: string): boolean {
    return this.#folders.has(path.replace(/(?<=.)\/$/, ''));
  }

  stat(path: string): FileStats | undefined {
    if (this.isFile(path)) return { isFile: true, size: this.read(path).length };
    return this.isFolder(path) ? { isFile: false, size: 0 } : undefined;
  }

  read(file: string): Uint8Array<ArrayBuffer> {
    return bytesOf(this.#contentOf(file));
  }

  readText(file: string): string {
    const content = this.#contentOf(file);
    return typeof content === 'string' ? content : new TextDecoder().decode(content);
  }

  /** Leaves out hidden files and nested packages. */
  list(folder: string): string[] {
    const start = folder.replace(/\/?$/, '/');
    const isListed = (file: string) =>
      file.startsWith(start) && !/\/(?:\.|node_modules\/)/.test(file.slice(start.length - 1));
    return [...this.#files.keys()].filter(isListed).toSorted();
  }

  #contentOf(file: string): FileContent {
    const content = this.#files.get(file);
    if (content === undefined) throw new Error(`There is no file ${file}.`);
    return content;
  }
}
