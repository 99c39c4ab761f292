// Serves Python packages from the operator's folder, or else those in the lock file from a mirror.
// They can be hundreds of megabytes, so files are read on demand. Only names known at startup are
// served: no requested path ever reaches the disk.
import { readdir, readFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import {
  lockFileName,
  metadataSuffix,
  packagesPath,
  type LockedPackage,
  type LockFile,
  type PackageDelay,
} from '../../web/data/values/python/pyodide-lock-file.ts';
import type { ServerLimits } from '../limits.ts';
import { longPoll, sendFile, sendJson } from './package-responses.ts';
import { PackageCache, type MirrorOptions } from './package-cache.ts';
import { fileHeaders } from './security-headers.ts';
import type { BuiltSite } from './site-files.ts';
import { DownloadError } from './upstream.ts';
import { wheelMetadata } from './wheel-metadata.ts';

export interface PackageSources {
  /** Holds wheels that the operator provides. */
  readonly packagesDirectory?: string | null;
  /** Where other wheels are downloaded from. If absent or null, none are. */
  readonly packagesMirror?: MirrorOptions | null;
  readonly report: (message: string) => void;
}

const packageFileName = /^[\w.+-]+\.(?:whl|zip)$/;

export class PythonPackageServer {
  private constructor(
    /** Paths by file name. */
    private readonly provided: ReadonlyMap<string, string>,
    private readonly locked: ReadonlyMap<string, LockedPackage>,
    private readonly cache: PackageCache | undefined,
    private readonly waitMs: number,
  ) {}

  /**
   * @throws Error with a one-line message for the user, if the folder is missing, has no package,
   * or is for another Pyodide
   */
  static async open(
    { packagesDirectory, packagesMirror, report }: PackageSources,
    site: BuiltSite,
    limits: ServerLimits,
  ): Promise<PythonPackageServer> {
    const provided = packagesDirectory
      ? await packagesIn(packagesDirectory)
      : new Map<string, string>();
    const ours = parseLockFile(site.files.get(packagesPath + lockFileName)?.bytes.toString() ?? '');
    const providedLock = provided.get(lockFileName);
    const lock =
      providedLock === undefined ? ours : parseLockFile(await readFile(providedLock, 'utf8'));
    const [theirs = 'unknown', needed] = [lock, ours].map((one) => one?.info?.abi_version);
    if (needed !== undefined && theirs !== needed)
      throw new Error(
        `PYTHON_PACKAGES: the packages in ${packagesDirectory} are for another Pyodide (${theirs}); this site needs ${needed}.`,
      );
    const locked = Object.values(lock?.packages ?? {}).filter((one) =>
      packageFileName.test(one.file_name),
    );
    for (const { file_name: wanted } of locked) {
      const other = [...provided.keys()].find(
        (file) => file.split('-')[0] === wanted.split('-')[0] && file !== wanted,
      );
      if (other !== undefined && !provided.has(wanted))
        report(`PYTHON_PACKAGES: ${other} is not used, because the lock file names ${wanted}.`);
    }
    return new PythonPackageServer(
      provided,
      new Map(locked.map((one) => [one.file_name, one])),
      packagesMirror ? new PackageCache(packagesMirror, limits, report) : undefined,
      limits.packageWaitMs,
    );
  }

  /** False if there is no such package. */
  handle(path: string, request: IncomingMessage, response: ServerResponse): boolean {
    const name = decoded(path.slice(packagesPath.length));
    const isMetadata = name.endsWith(metadataSuffix);
    const file = isMetadata ? name.slice(0, -metadataSuffix.length) : name;
    const send = (found: string) =>
      isMetadata ? sendMetadata(found, response) : sendFile(found, request, response);
    const [provided, locked] = [this.provided.get(file), this.locked.get(file)];
    let responding: Promise<void>;
    if (provided !== undefined) responding = send(provided);
    else if (locked !== undefined && this.cache !== undefined)
      responding = this.#fromCache(this.cache, locked, send, response);
    else return false;
    responding.catch(() => response.destroy());
    return true;
  }

  close(): void {
    this.cache?.close();
  }

  async #fromCache(
    cache: PackageCache,
    locked: LockedPackage,
    send: (path: string) => Promise<void>,
    response: ServerResponse,
  ): Promise<void> {
    try {
      const path = await longPoll(cache.pathOf(locked), this.waitMs);
      if (path === undefined) sendJson(response, 503, { downloading: true } satisfies PackageDelay);
      else await send(path);
    } catch (error) {
      if (error instanceof DownloadError)
        return sendJson(response, 502, {
          problem: error.message,
          ...(error.isRetryable && { transient: true }),
        } satisfies PackageDelay);
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      cache.evict(locked);
      await this.#fromCache(cache, locked, send, response);
    }
  }
}

async function packagesIn(directory: string): Promise<Map<string, string>> {
  const names = await readdir(directory).catch(() => {
    throw new Error(`PYTHON_PACKAGES: there is no folder ${directory}.`);
  });
  const wanted = names.filter((name) => /\.(?:whl|zip)$/.test(name) || name === lockFileName);
  if (!wanted.some((name) => name.endsWith('.whl')))
    throw new Error(`PYTHON_PACKAGES: there is no .whl file in ${directory}.`);
  return new Map(wanted.map((name) => [name, join(directory, name)]));
}

async function sendMetadata(path: string, response: ServerResponse): Promise<void> {
  const metadata = await wheelMetadata(path);
  const headers = { 'Content-Type': 'text/plain; charset=utf-8', 'Cache-Control': 'no-cache' };
  response.writeHead(200, { ...fileHeaders(), ...headers }).end(metadata);
}

function parseLockFile(text: string): Partial<LockFile> | undefined {
  try {
    return JSON.parse(text) as LockFile;
  } catch {
    return undefined;
  }
}

function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return '';
  }
}
