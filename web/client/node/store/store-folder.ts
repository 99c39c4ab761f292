// The layout of a store's folder. A private site keeps its store in a subfolder.
import { existsSync, statfsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { SecretFile } from '../secret-file.ts';

export const fullBelowBytes = 4 * 1024 * 1024;

export const databaseFile = (folder: string): string => join(folder, 'data.mdb');
export const privateFolder = (folder: string): string => join(folder, 'private');
export const networkKeyFile = (folder: string): SecretFile =>
  new SecretFile(join(privateFolder(folder), 'network.key'), 'network key');

/** The folders that have a database. */
export const storesIn = (folder: string): string[] =>
  [folder, privateFolder(folder)].filter((each) => existsSync(databaseFile(each)));

/** On the disk that has `path`, or would have it. */
export function freeBytes(path: string): number {
  if (!existsSync(path) && dirname(path) !== path) return freeBytes(dirname(path));
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize;
}

/**
 * LMDB reports a write that was cut short as an I/O error, or crashes, so a full disk is recognised
 * by its free space.
 */
export function isDiskFull(path: string): boolean {
  try {
    return freeBytes(path) < fullBelowBytes;
  } catch {
    return false;
  }
}
