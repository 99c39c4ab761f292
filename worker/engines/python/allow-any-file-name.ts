// Emscripten's MEMFS keeps a folder's entries in a plain object, where one named __proto__ is lost.
import type { PyodideAPI } from 'pyodide';

interface MemoryNode {
  readonly contents: object;
}

interface FileSystem {
  readonly filesystems: {
    readonly MEMFS: { createNode(parent: MemoryNode | null, ...rest: unknown[]): MemoryNode };
  };
}

export function allowAnyFileName(python: PyodideAPI): void {
  const { MEMFS } = (python.FS as unknown as FileSystem).filesystems;
  const { createNode } = MEMFS;
  MEMFS.createNode = (parent, ...rest) => {
    if (parent !== null) Object.setPrototypeOf(parent.contents, null);
    return createNode(parent, ...rest);
  };
}
