// The nodes of Emscripten's MEMFS, for code that creates files without system calls.
import type { PyodideAPI } from 'pyodide';

export interface FileNode {
  readonly node_ops: { mknod(parent: FileNode, name: string, mode: number, dev: 0): FileNode };
  stream_ops: { read: Read };
  usedBytes: number;
  /** In ms since 1970. */
  mtime: number;
  /** A file's bytes, or a folder's nodes by name. */
  contents: Uint8Array | Readonly<Record<string, FileNode>>;
}

export type Read = (
  stream: { readonly node: FileNode },
  buffer: Int8Array,
  offset: number,
  length: number,
  position: number,
) => number;

export const [folderMode, fileMode] = [0o40777, 0o100666];

export const nodeAt = ({ FS }: PyodideAPI, path: string): FileNode | null =>
  FS.analyzePath(path).object as unknown as FileNode | null;
