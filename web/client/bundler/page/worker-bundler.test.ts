import { expose } from 'comlink';
import { expect, onTestFinished, test, vi } from 'vitest';
import { emptyLock } from '../../../data/packages/npm-lock.ts';
import type { BundlerMethods } from './bundler-worker.ts';
import type { BundleControls } from './script-bundle.ts';
import { workerBundler } from './worker-bundler.ts';

/** Each Worker downloads the package that its script names, and returns that name as the code. */
function setUp(start: BundlerMethods['start'] = async () => undefined) {
  const workers: { isEnded: boolean }[] = [];
  vi.stubGlobal('Worker', function () {
    const { port1, port2 } = new MessageChannel();
    const methods: BundlerMethods = {
      start,
      async bundle({ files }, page) {
        await page.npmTarball(files[0]!.text, '1.0.0', '');
        return { code: files[0]!.text, assets: {}, lock: emptyLock, usedFiles: [] };
      },
    };
    expose(methods, port2);
    const state = { isEnded: false };
    workers.push(state);
    onTestFinished(() => port1.close());
    return Object.assign(port1, { terminate: () => (state.isEnded = true) });
  });
  onTestFinished(() => void vi.unstubAllGlobals());
  const bundler = workerBundler({
    npmPackage: () => Promise.reject(new Error('unused')),
    async npmTarball(name, _version, _integrity, options) {
      options?.onProgress?.(1, 4);
      return name === 'stalled' ? new Promise(() => undefined) : new Uint8Array(1);
    },
  });
  const bundle = (text: string, controls: Partial<BundleControls> = {}) =>
    bundler({ files: [{ path: 'job.js', text }] }, { trialLoad: async () => ({}), ...controls });
  return { workers, bundle };
}

test('one Worker serves all scripts, and says what it does', async () => {
  const { workers, bundle } = setUp();
  const steps: string[] = [];
  await Promise.all([bundle('a', { onProgress: (text) => steps.push(text) }), bundle('b')]);
  expect(workers).toEqual([{ isEnded: false }]);
  expect(steps).toEqual([
    'Loading the bundler',
    'Bundling',
    'Downloading a 1.0.0',
    'Downloading a 1.0.0 (25 %)',
    'Bundling',
  ]);
});

test('an abort ends the Worker, and the waiting script gets a new one', async () => {
  const { workers, bundle } = setUp();
  const stop = new AbortController();
  const onProgress = (text: string) => text.startsWith('Downloading') && stop.abort('stopped');
  const [first, second] = [bundle('stalled', { signal: stop.signal, onProgress }), bundle('b')];
  await expect(first).rejects.toBe('stopped');
  expect((await second).code).toBe('b');
  expect(workers).toEqual([{ isEnded: true }, { isEnded: false }]);
});

test('a bundler that could not be loaded is loaded again for the next script', async () => {
  const { bundle } = setUp(
    vi.fn<() => Promise<void>>().mockRejectedValueOnce(new Error('offline')),
  );
  await expect(bundle('a')).rejects.toThrow('The bundler could not be loaded.');
  expect((await bundle('a')).code).toBe('a');
});
