// Saves a download so that its file appears only once it is complete and has the expected hash.
import { createHash, randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { algorithmOf } from '../../web/data/packages/integrity.ts';
import { inheritOwner, makePrivateFolder } from '../owned-files.ts';
import { codeOf, DownloadError } from './upstream.ts';

type Chunks = AsyncIterable<Uint8Array>;

/** @throws DownloadError with the message `mismatch`, after the last chunk */
export async function* verified(chunks: Chunks, integrity: string, mismatch: string): Chunks {
  const algorithm = algorithmOf(integrity);
  const hash = createHash(algorithm);
  for await (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
  if (`${algorithm}-${hash.digest('base64')}` !== integrity)
    throw new DownloadError('wrong-hash', mismatch);
}

/** False also if the file cannot be read. */
export async function hasIntegrity(path: string, integrity: string): Promise<boolean> {
  try {
    for await (const _ of verified(createReadStream(path), integrity, ''));
    return true;
  } catch {
    return false;
  }
}

/** @throws DownloadError */
export async function saveFile(path: string, content: Chunks | string): Promise<void> {
  // Several servers may share the folder.
  const partial = `${path}.${randomUUID()}.part`;
  try {
    makePrivateFolder(dirname(path));
    await writeFile(partial, content, { flag: 'wx' });
    inheritOwner(partial);
    await rename(partial, path);
  } catch (error) {
    await rm(partial, { force: true }).catch(() => undefined);
    if (error instanceof DownloadError) throw error;
    throw new DownloadError('unreachable', `the file could not be saved (${codeOf(error)})`);
  }
}
