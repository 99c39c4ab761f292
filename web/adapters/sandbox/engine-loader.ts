// Loads the engine of a runtime other than JavaScript on first use, from the browser's cache or the
// site, and holds it for the lifetime of the page.
import { ResumableDownload, StatusError } from '../../data/http/resumable-download.ts';
import { SharedTransfers } from '../../kernel/lib/async/shared-transfers.ts';
import { hexOf } from '../../kernel/lib/bytes/bytes.ts';
import type { Transfer } from '../../kernel/lib/jobs/activity.ts';
import type { Runtime } from '../../kernel/lib/jobs/runtimes.ts';
import { TransferMeter } from '../../kernel/lib/jobs/transfer-meter.ts';
import { failure, success, type Outcome } from '../../kernel/lib/outcome.ts';
import type { EngineFiles } from '../../kernel/protocol/sandbox/frame-messages.ts';
import type { EngineFile, EngineIndex, SiteEngine } from '../../data/http/engine-index.ts';
import { cachedFile, cacheFile } from './engine-cache.ts';

type ReportProgress = (progress: Transfer) => void;

export class EngineLoader {
  readonly #engines = new SharedTransfers<Runtime, EngineFiles, Transfer>(Infinity);
  /** By path. They outlast a failure, so that the next attempt resumes. */
  readonly #downloads = new Map<string, ResumableDownload>();

  constructor(private readonly index: EngineIndex) {}

  /** Undefined for the engine that is built into the sandbox page. */
  async load(
    runtime: Runtime,
    onProgress: ReportProgress = () => undefined,
  ): Promise<Outcome<EngineFiles | undefined>> {
    const engine = this.index[runtime];
    if (engine === undefined)
      return failure('not-found', `This site was built without the "${runtime}" runtime.`);
    if (engine === 'built-in') return success(undefined);
    try {
      return success(
        await this.#engines.get(runtime, (report) => this.#loadFiles(engine, report), onProgress),
      );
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

  async #loadFiles(engine: SiteEngine, report: ReportProgress): Promise<EngineFiles> {
    const files = filesOf(engine);
    const cached = await Promise.all(files.map(({ path }) => cachedFile(path)));
    const doneBytes = files.map(({ path }, i) =>
      cached[i] ? cached[i].size : (this.#downloads.get(path)?.doneBytes ?? 0),
    );
    const meter = new TransferMeter(performance);
    const totalBytes = sum(files.map(({ bytes }) => bytes));
    const loads = files.map(async (file, i) => {
      const onProgress = (bytes: number) => {
        doneBytes[i] = bytes;
        report(meter.read(sum(doneBytes), totalBytes));
      };
      return unpack(file, cached[i] ?? (await this.#download(file, onProgress)));
    });
    // The next attempt must not find a download still running.
    await Promise.allSettled(loads);
    const [script, ...assets] = await Promise.all(loads);
    for (const { path } of files) this.#downloads.delete(path);
    const names = Object.keys(engine.assets).map((name) => name.replace(/\.gz$/, ''));
    return {
      script: script!,
      assets: Object.fromEntries(names.map((name, i) => [name, assets[i]!])),
    };
  }

  async #download(
    { path, sha256 }: EngineFile,
    onProgress: (doneBytes: number) => void,
  ): Promise<Blob> {
    const download =
      this.#downloads.get(path) ??
      // An earlier release's service worker may still control this page. It leaves only Range
      // requests alone.
      new ResumableDownload(({ signal, headers }) =>
        fetch(path, { signal, headers: { Range: 'bytes=0-', ...headers } }),
      );
    this.#downloads.set(path, download);
    const blob = await download.blob(onProgress);
    const digest = await crypto.subtle.digest('SHA-256', await blob.arrayBuffer());
    if (hexOf(new Uint8Array(digest)) !== sha256) {
      this.#downloads.delete(path);
      throw new Error(`${path} does not match its hash`);
    }
    const current = Object.values(this.index).flatMap((engine) =>
      typeof engine === 'object' ? filesOf(engine).map((file) => file.path) : [],
    );
    await cacheFile(path, blob, current);
    return blob;
  }
}

const filesOf = ({ script, assets }: SiteEngine) => [script, ...Object.values(assets)];
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);

const unpack = ({ path }: EngineFile, blob: Blob): Blob | Promise<Blob> =>
  path.endsWith('.gz')
    ? new Response(blob.stream().pipeThrough(new DecompressionStream('gzip'))).blob()
    : blob;
