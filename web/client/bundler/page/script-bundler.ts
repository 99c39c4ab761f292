// Bundles the scripts of a page, one at a time, and keeps the packages of the last ones.
import { basename, join, relative } from 'pathe';
import { NpmInstaller, type InstalledPackage } from '../../../data/packages/npm-installer.ts';
import { builderOn } from '../build-bundle.ts';
import { bundleOnHost } from '../bundle-on-host.ts';
import type { Assets } from '../trial.ts';
import type { Build } from './esbuild-engine.ts';
import { MemoryFiles } from './memory-files.ts';
import { scriptFolder, withoutStore } from './package-folders.ts';
import { pageHost } from './page-host.ts';
import { trialInSandbox } from './sandbox-trial.ts';
import type { BundleControls, NpmRegistry, Script, ScriptBundle } from './script-bundle.ts';

/** The packages that the last bundle has not used are kept only while all have fewer bytes. */
const keptBytesMax = 256 * 2 ** 20;

export class ScriptBundler {
  readonly #kept = new Map<string, InstalledPackage>();

  constructor(private readonly build: Build) {}

  /** The host is the thread's, so a call must end before the next begins. */
  async bundle(
    { files: sources, shared, lock }: Script,
    registry: NpmRegistry,
    trialLoad: BundleControls['trialLoad'],
  ): Promise<ScriptBundle> {
    const files = new MemoryFiles();
    const pathOf = (path: string) => join('/', path).slice(1);
    files.add(
      scriptFolder,
      sources.map(({ path, text }) => [pathOf(path), text]),
    );
    const [{ path, text }] = sources as [Script['files'][number]];
    const entry = join(scriptFolder, pathOf(path));
    const installer = new NpmInstaller({ registry, lock, reusable: this.#kept });
    const asFiles = (assets: Assets) =>
      mapValues(assets, (asset) =>
        typeof asset === 'string'
          ? new File([files.read(asset)], basename(asset), { lastModified: 0 })
          : asset,
      );
    try {
      const host = pageHost(this.build, files, installer);
      const bundle = await bundleOnHost(async () => builderOn(host), entry, text, {
        shared: shared && mapValues(shared, ({ size }) => size),
        trialLoad: (code, assets) =>
          trialInSandbox(code, (tried) => trialLoad(tried, asFiles(assets))),
      });
      const fromTop = (source: string) =>
        source.includes('lull:')
          ? source
          : withoutStore(relative(scriptFolder, join(entry, '..', source)));
      return {
        code: shared ? bundle.jobCode() : bundle.code,
        assets: asFiles(bundle.assets),
        lock: installer.lock(),
        usedFiles: bundle.ownFiles.map((file) => relative(scriptFolder, file)).toSorted(),
        map: bundle.map && { ...bundle.map, sources: bundle.map.sources.map(fromTop) },
      };
    } finally {
      this.#keep(installer.installed);
    }
  }

  #keep(used: ReadonlyMap<string, InstalledPackage>): void {
    const bytes = [...this.#kept.values()].reduce((sum, one) => sum + one.unpackedBytes, 0);
    if (bytes > keptBytesMax) this.#kept.clear();
    for (const [id, installed] of used) this.#kept.set(id, installed);
  }
}

const mapValues = <T, U>(record: Readonly<Record<string, T>>, change: (value: T) => U) =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]));
