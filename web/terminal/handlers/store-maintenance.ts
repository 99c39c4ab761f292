// Implements `lull backup` and `lull new-link`.
import { readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { storesFolder, type Environment } from '../../client/node/folders.ts';
import { backUp } from '../../client/node/store/backup.ts';
import { rotateNetworkKey } from '../../client/node/store/network-key.ts';
import { storesIn } from '../../client/node/store/store-folder.ts';
import type { CommandContext } from '../command-context.ts';
import { UsageError } from '../commands/definition.ts';
import type { BackupCommand, NewLinkCommand } from '../commands/store-maintenance.ts';

/** @throws LullError, UsageError */
export async function runBackup(
  { directory, target }: BackupCommand,
  { env, signal, stdout }: CommandContext,
): Promise<void> {
  const folder = resolve(directory ?? (await onlyStoreFolder(env)));
  await backUp(folder, resolve(target), signal);
  await stdout.write(
    `Backed up ${folder} to ${resolve(target)}, with its keys.\nTo restore it, start with a copy of that folder as --directory.\n`,
  );
}

/** @throws LullError, UsageError */
export async function runNewLink(
  { directory }: NewLinkCommand,
  { env, stdout }: CommandContext,
): Promise<void> {
  const folder = resolve(directory ?? (await onlyStoreFolder(env)));
  await rotateNetworkKey(folder);
  await stdout.write(
    `The network in ${folder} has a new invite link, which the site prints at its next start.\nMake a new backup: restoring an earlier one brings back the old link.\n`,
  );
}

async function onlyStoreFolder(env: Environment): Promise<string> {
  const parent = storesFolder(env);
  const folders = (await readdir(parent).catch(() => []))
    .map((name) => join(parent, name))
    .filter((folder) => storesIn(folder).length > 0);
  if (folders.length === 1) return folders[0]!;
  throw new UsageError(
    folders.length === 0
      ? `There is no store in ${parent}. Name its folder with --directory.`
      : `Choose a store with --directory: ${folders.join(', ')}.`,
  );
}
