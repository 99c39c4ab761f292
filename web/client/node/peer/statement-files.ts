// Keeps the usage statements of a peer whose other data ends with its process. Each is a file of
// its own, so that several processes can share the folder without a lock.
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { makePrivateFolder, writeFileAtomically } from '../../../../signaling/owned-files.ts';
import { forEachConcurrently } from '../../../lib/async/for-each-concurrently.ts';
import { decodeWire, encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { isHex64 } from '../../../lib/ids.ts';
import { success } from '../../../lib/outcome.ts';
import type { Storage, WriteOp } from '../../../platform/ports.ts';
import { statementKeyPrefix } from '../../../protocol/contracts/usage.ts';
import { callSemaphore } from '../../sdk/lib/call-semaphore.ts';

const openFilesMax = 16;

const nameOf = ({ key }: WriteOp) => key.slice(statementKeyPrefix.length);
const isStatement = (op: WriteOp) =>
  op.table === 'meta' && op.key.startsWith(statementKeyPrefix) && isHex64(nameOf(op));

/**
 * Returns a storage that keeps statements in files. They are written in the background: the kernel
 * commits its writes in groups, and a slow or read-only folder must not hold up or fail a job.
 */
export function withStatementFiles(
  storage: Storage,
  folder: string,
  warn: (message: string) => void,
): Storage & { flush(): Promise<void> } {
  const inOrder = callSemaphore(1);

  async function readAll() {
    const names = (await readdir(folder).catch(() => [])).filter(isHex64);
    const entries: [string, unknown][] = [];
    await forEachConcurrently(names, openFilesMax, async (name) => {
      // Another process may have evicted the statement.
      const bytes = await readFile(join(folder, name)).catch(() => undefined);
      if (bytes) entries.push([statementKeyPrefix + name, decodeWire(new Uint8Array(bytes))]);
    });
    return success(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)));
  }

  async function writeAll(ops: readonly WriteOp[]) {
    try {
      makePrivateFolder(folder);
      for (const op of ops) {
        const file = join(folder, nameOf(op));
        await ('delete' in op
          ? rm(file, { force: true })
          : writeFileAtomically(file, encodeWire(op.value), 0o600));
      }
    } catch (error) {
      warn(`A usage statement could not be saved in ${folder}: ${(error as Error).message}.`);
    }
  }

  return {
    ...storage,
    entries: (table, prefix) =>
      table === 'meta' && prefix === statementKeyPrefix
        ? readAll()
        : storage.entries(table, prefix),
    write(ops, options) {
      const statements = ops.filter(isStatement);
      if (statements.length > 0) void inOrder.run(() => writeAll(statements));
      return storage.write(
        ops.filter((op) => !isStatement(op)),
        options,
      );
    },
    flush: () => inOrder.run(() => Promise.resolve()),
  };
}
