// Loads the engine of a runtime other than JavaScript on first use, and holds it for as long as its
// files can be read.
import { StatusError } from '../../data/http/resumable-download.ts';
import { SharedTransfers } from '../../lib/async/shared-transfers.ts';
import type { Transfer } from '../../protocol/jobs/activity.ts';
import type { Runtime } from '../../protocol/jobs/runtimes.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import type { Cancel } from '../../platform/ports.ts';
import type { EngineFiles } from '../../protocol/sandbox/frame-messages.ts';
import type { EngineFile, EngineIndex, SiteEngine } from '../../data/http/engine-index.ts';
import { EngineDownload, filesOf } from './engine-download.ts';

type ReportProgress = (progress: Transfer) => void;

export class EngineLoader {
  readonly #engines = new SharedTransfers<Runtime, EngineFiles, Transfer>(Infinity);
  readonly #downloads: ReadonlyMap<SiteEngine, EngineDownload>;
  readonly #listeners = new Set<(bytes: number) => void>();

  constructor(private readonly index: EngineIndex) {
    const engines = Object.values(index).filter((engine) => typeof engine === 'object');
    const paths = engines.flatMap(filesOf).map(({ path }) => path);
    const onDownloaded = (bytes: number) => this.#listeners.forEach((listen) => listen(bytes));
    this.#downloads = new Map(
      engines.map((engine) => [engine, new EngineDownload(engine, paths, onDownloaded)]),
    );
  }

  /** Returns the engine that peers may read, or undefined for a runtime that needs no download. */
  shared(runtime: Runtime): EngineDownload | undefined {
    const engine = this.index[runtime];
    return typeof engine === 'object' ? this.#downloads.get(engine) : undefined;
  }

  /** Reports the size of each chunk that comes from the site. */
  watchDownloads(listener: (bytes: number) => void): Cancel {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Loads a runtime's engine. Its files are undefined if it is built into the sandbox page. */
  async load(
    runtime: Runtime,
    onProgress: ReportProgress = () => undefined,
    fromPeers?: () => Promise<void>,
  ): Promise<Outcome<EngineFiles | undefined>> {
    const engine = this.index[runtime];
    if (engine === undefined)
      return failure('not-found', `This site was built without the "${runtime}" runtime.`);
    if (engine === 'built-in') return success(undefined);
    try {
      const transfer = async (report: ReportProgress) =>
        unpackEngine(engine, await this.#downloads.get(engine)!.fetch(report, fromPeers));
      const held = await this.#engines.get(runtime, transfer, onProgress);
      if (await isReadable(held)) return success(held);
      this.#engines.clear();
      return success(await this.#engines.get(runtime, transfer, onProgress));
    } catch (error) {
      // File names change with each build of the site.
      if (error instanceof StatusError && error.status === 404)
        return failure(
          'not-found',
          'This page is outdated: the site no longer serves its version of the runtime. Reload the page.',
        );
      const reason = error instanceof Error ? error.message : String(error);
      return failure('unreachable', `The runtime could not be downloaded from the site: ${reason}`);
    }
  }
}

/**
 * Whether the files still exist. A Blob from the cache is only a reference to a file, which
 * Chromium deletes if the disk fills up.
 */
async function isReadable({ script, assets }: EngineFiles): Promise<boolean> {
  const files = [script, ...Object.values(assets)] as Blob[];
  const reads = await Promise.allSettled(files.map((file) => file.slice(-1).arrayBuffer()));
  return reads.every(({ status }) => status === 'fulfilled');
}

async function unpackEngine(engine: SiteEngine, blobs: readonly Blob[]): Promise<EngineFiles> {
  const [script, ...assets] = await Promise.all(
    filesOf(engine).map(async (file, at) => unpack(file, blobs[at]!)),
  );
  const names = Object.keys(engine.assets).map((name) => name.replace(/\.gz$/, ''));
  return {
    script: script!,
    assets: Object.fromEntries(names.map((name, at) => [name, assets[at]!])),
  };
}

const unpack = ({ path }: EngineFile, blob: Blob): Blob | Promise<Blob> =>
  path.endsWith('.gz')
    ? new Response(blob.stream().pipeThrough(new DecompressionStream('gzip'))).blob()
    : blob;
