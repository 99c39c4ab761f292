// Installs a job's wheels. Pyodide's own installer spends most of its time on system calls, each of
// which resolves a path, so this one puts the files straight into the folders of Emscripten's MEMFS.
import type { PyodideAPI } from 'pyodide';
import type { PyCallable, PyProxy } from 'pyodide/ffi';
import { withReadAhead } from '../../../web/lib/async/with-read-ahead.ts';
import { concatBytes } from '../../../web/lib/bytes/bytes.ts';
import type { EngineContext } from '../engine.ts';
import { explainInstallError } from './explain-install-error.ts';
import { fileMode, nodeAt, type FileNode } from './file-nodes.ts';
import unpackPackage from './unpack_package.py?raw';

interface Internals {
  readonly _api: { loadDynlib(path: string): Promise<void> };
}

export async function installPackages(
  python: PyodideAPI,
  context: EngineContext,
  sitePackages: string,
): Promise<void> {
  const packages = withReadAhead(packagesOf(context));
  let unpack: PyCallable | undefined;
  for (let next; (next = await packages.next()) !== undefined;) {
    const { path, content } = next;
    // A few packages need a library that is not a wheel.
    const folder = path.endsWith('.zip') ? '/usr/lib' : sitePackages;
    unpack ??= unpackerIn(python);
    try {
      for (const library of unpack(content, path, folder, writerInto(python, folder)) as string[])
        await (python as unknown as Internals)._api.loadDynlib(library);
    } catch (error) {
      throw explainInstallError(error, path);
    }
  }
  unpack?.destroy();
}

/**
 * Both proxies must be destroyed. If they were left to JavaScript's collector, the addresses of
 * later objects would differ between the donors of a checked job.
 */
function unpackerIn(python: PyodideAPI): PyCallable {
  const globals = python.toPy({}) as PyProxy;
  const unpack = python.runPython(`${unpackPackage}\nunpack_package`, { globals }) as PyCallable;
  globals.destroy();
  return unpack;
}

async function* packagesOf({ shared, read }: EngineContext) {
  for (const [fileIndex, { role, path, bytes }] of shared.entries())
    if (role === 'package') yield { path, content: await read(fileIndex, 0, bytes) };
}

/** The writer takes over the chunks. A name that ends in a slash is a folder's. */
function writerInto(python: PyodideAPI, root: string) {
  const folders = new Map<string, FileNode>();
  return (entry: string, ...chunks: Uint8Array[]): void => {
    const path = `${root}/${entry}`;
    const slash = path.lastIndexOf('/');
    const [folder, name] = [path.slice(0, slash), path.slice(slash + 1)];
    if (!folders.has(folder)) {
      python.FS.mkdirTree(folder);
      folders.set(folder, nodeAt(python, folder)!);
    }
    if (name === '') return;
    const parent = folders.get(folder)!;
    const bytes = chunks.length === 1 ? chunks[0]! : concatBytes(chunks);
    if (Object.hasOwn(parent.contents, name)) return python.FS.writeFile(path, bytes);
    const file = parent.node_ops.mknod(parent, name, fileMode, 0);
    [file.contents, file.usedBytes] = [bytes, bytes.length];
  };
}
