// Implements `lull backup` and `lull new-link`.
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { secretKeyFile } from '../../../signaling/operator/operator-files.ts';
import { storesFolder, type Environment } from '../../client/node/folders.ts';
import { findSharedSite } from '../../client/node/shared-site.ts';
import { backUp } from '../../client/node/store/backup.ts';
import { rotateNetworkKey } from '../../client/node/store/network-key.ts';
import { operatorFolderIn } from '../../client/node/store/operator-folder.ts';
import { networkKeyFile, storesIn } from '../../client/node/store/store-folder.ts';
import type { CommandContext } from '../command-context.ts';
import { UsageError } from '../commands/definition.ts';
import type { BackupCommand, NewLinkCommand } from '../commands/store-maintenance.ts';

/** @throws LullError, UsageError */
export async function runBackup(
  { directory, target }: BackupCommand,
  { env, signal, stdout }: CommandContext,
): Promise<void> {
  const folder = resolve(directory ?? (await onlyStoreFolder(env)));
  const backup = resolve(target);
  await backUp(folder, backup, env['OPERATOR_DIRECTORY'], signal);
  const files = await readdir(backup, { recursive: true });
  const keys = files.filter((file) => file.endsWith('.key')).toSorted();
  await stdout.write(
    `Backed up ${folder} to ${backup}${keys.length > 0 ? `, with ${keys.join(', ')}` : ''}.\nTo restore it, start with a copy of that folder as --directory.\n`,
  );
  const operator = operatorFolderIn(backup);
  if (operator !== undefined && !existsSync(join(operator, secretKeyFile)))
    await stdout.write(`The site does not have ${secretKeyFile}, so back that up separately.\n`);
}

/** @throws LullError, UsageError */
export async function runNewLink(
  { directory }: NewLinkCommand,
  { env, stdout }: CommandContext,
): Promise<void> {
  const folder = resolve(directory ?? (await onlyStoreFolder(env)));
  // Without the native modules, `lull share` has no store whose lock would show that it runs.
  const key = await networkKeyFile(folder)
    .read()
    .catch(() => undefined);
  if (key !== undefined && (await findSharedSite(env))?.link.endsWith(key))
    throw new UsageError(`"lull share" is using ${folder}. Stop it first.`);
  await rotateNetworkKey(folder);
  await stdout.write(
    `The network in ${folder} has a new invite link, which the site prints at its next start.\nMake a new backup: restoring an earlier one brings back the old link.\n`,
  );
}

async function onlyStoreFolder(env: Environment): Promise<string> {
  const parent = storesFolder(env);
  const folders = (await readdir(parent).catch(() => []))
    .map((name) => join(parent, name))
    .filter((folder) => storesIn(folder).length > 0 || existsSync(networkKeyFile(folder).path));
  if (folders.length === 1) return folders[0]!;
  throw new UsageError(
    folders.length === 0
      ? `There is no store in ${parent}. Name its folder with --directory.`
      : `Choose a store with --directory: ${folders.join(', ')}.`,
  );
}
