// Backs up a store's folder while it is in use. The backup is itself such a folder.
import { existsSync } from 'node:fs';
import {
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  realpath,
  rename,
  rm,
  writeFile,
} from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { badInput, LullError, messageOf } from '../../sdk/errors.ts';
import { findOperatorFolder, operatorSubfolder } from './operator-folder.ts';
import { databaseFile, isDiskFull, privateFolder, storesIn } from './store-folder.ts';
import { runStoreProcess } from './store-process.ts';
import { StoreError } from './store-status.ts';

/** Keys, the folder's label, and the operator's lists and reports. */
const otherFiles = /\.(?:key|pub|jsonl?)$/;

/**
 * `target` appears only when it is complete.
 * @param operatorDirectory is used if the site has not recorded its own
 * @throws LullError
 */
export async function backUp(
  folder: string,
  target: string,
  operatorDirectory: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const stores = storesIn(folder);
  if (stores.length === 0) throw badInput(`There is no store in ${folder}.`);
  if ((await readdir(target).catch(() => [])).length > 0)
    throw badInput(`${target} is not empty. Name a new folder for each backup.`);
  let partial: string | undefined;
  try {
    await mkdir(dirname(target), { recursive: true });
    partial = await mkdtemp(`${target}.partial-`);
    await copyOtherFiles(folder, partial);
    if (existsSync(privateFolder(folder)))
      await copyOtherFiles(privateFolder(folder), privateFolder(partial));
    const operator = await findOperatorFolder(folder, operatorDirectory);
    if (operator !== undefined && (await realpath(operator)) !== (await realpath(folder)))
      await copyOtherFiles(operator, operatorSubfolder(partial));
    for (const store of stores) {
      const [from, to] = [
        databaseFile(store),
        databaseFile(join(partial, relative(folder, store))),
      ];
      await runStoreProcess({ kind: 'copy', from, to }, signal);
      signal.throwIfAborted();
      await rm(`${to}-lock`);
    }
    await rename(partial, target);
  } catch (error) {
    const reason = isDiskFull(target)
      ? `The disk of ${target} is full.`
      : error instanceof StoreError && error.state === 'damaged'
        ? `The store in ${folder} is damaged: ${error.message}`
        : messageOf(error);
    if (partial !== undefined) await rm(partial, { recursive: true, force: true });
    throw new LullError('refused', `No backup was made. ${reason}`);
  }
}

async function copyOtherFiles(from: string, to: string): Promise<void> {
  await mkdir(to, { recursive: true, mode: 0o700 });
  for (const name of await readdir(from))
    if (otherFiles.test(name))
      await writeFile(join(to, name), await readFile(join(from, name)), {
        mode: 0o600,
        flush: true,
      });
}
