import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { afterEach, expect, test, vi } from 'vitest';
import { FakeFileServer } from '../../data/http/testing/fake-file-server.ts';
import { unwrap } from '../../lib/outcome.ts';
import { EngineLoader } from './engine-loader.ts';

afterEach(() => void vi.unstubAllGlobals());

/** A site with one engine, and a browser's cache. Each loader stands for a page load. */
function site() {
  const [script, library] = [gzipSync('the script'), Buffer.from('the library')];
  const servers = new Map<string, FakeFileServer>();
  const serve = (path: string, file: Uint8Array) => {
    servers.set(path, new FakeFileServer(file));
    const sha256 = createHash('sha256').update(file).digest('hex');
    return { path, bytes: file.length, sha256, segments: [sha256] };
  };
  const python = {
    script: serve('/script.gz', script),
    assets: { library: serve('/library', library) },
  };
  const cached = new Map<string, Response>();
  const cache = {
    match: async (path: string) => cached.get(path)?.clone(),
    put: async (path: string, response: Response) => void cached.set(path, response),
    keys: async () => [...cached.keys()].map((path) => new Request(`https://lull.example${path}`)),
    delete: async ({ url }: Request) => cached.delete(new URL(url).pathname),
  };
  vi.stubGlobal('caches', { open: async () => cache });
  vi.stubGlobal('fetch', (path: string, init: RequestInit) => servers.get(path)!.request(init));
  const newLoader = () => new EngineLoader({ python });
  const totalBytes = script.length + library.length;
  return { library: servers.get('/library')!, cached, newLoader, totalBytes };
}

async function textsOf(loader: EngineLoader): Promise<string[]> {
  const { script, assets } = unwrap(await loader.load('python'))!;
  return Promise.all([script, assets['library']].map((file) => (file as Blob).text()));
}
const texts = ['the script', 'the library'];

test('runs share one download, and each follows its progress', async () => {
  const { library, newLoader, totalBytes } = site();
  const loader = newLoader();
  const listeners = [1, 2].map(() => vi.fn<(progress: object) => void>());
  await Promise.all(listeners.map((listener) => loader.load('python', listener)));
  for (const listener of listeners) {
    expect(listener.mock.calls[0]).toMatchObject([{ doneBytes: 1, totalBytes }]);
    expect(listener.mock.lastCall).toMatchObject([{ doneBytes: totalBytes, totalBytes }]);
  }
  expect(library.ranges).toEqual(['bytes=0-']);
});

test('a later visit needs no server, and files of earlier builds are deleted', async () => {
  const { cached, newLoader } = site();
  cached.set('/earlier', new Response(''));
  await newLoader().load('python');
  vi.stubGlobal('fetch', () => Promise.reject(new TypeError('offline')));
  expect(await textsOf(newLoader())).toEqual(texts);
  expect(cached.has('/earlier')).toBe(false);
});

test('an engine is downloaded again if the browser deletes its files', async () => {
  const { cached, library, newLoader } = site();
  const loader = newLoader();
  const { assets } = unwrap(await loader.load('python'))!;
  cached.clear();
  const gone = () => Promise.reject(new DOMException('', 'NotReadableError'));
  Object.assign(assets['library']!, { text: gone, slice: () => ({ arrayBuffer: gone }) });
  expect(await textsOf(loader)).toEqual(texts);
  expect(await textsOf(loader)).toEqual(texts);
  expect(library.ranges).toHaveLength(2);
});

test('loads in a browser that refuses a cache', async () => {
  const { newLoader } = site();
  vi.stubGlobal('caches', { open: () => Promise.reject(new Error('refused')) });
  expect(await textsOf(newLoader())).toEqual(texts);
});

test('the attempt after a failure resumes', async () => {
  const { library, newLoader } = site();
  library.connections.push({ ends: ['reset', 4] }, { fails: 429 });
  const loader = newLoader();
  expect(await loader.load('python')).toMatchObject({ fault: { code: 'unreachable' } });
  expect(await textsOf(loader)).toEqual(texts);
  expect(library.ranges).toEqual(['bytes=0-', 'bytes=4-', 'bytes=4-']);
});

test('a damaged file is neither used nor cached', async () => {
  const { library, newLoader } = site();
  const { file } = library;
  library.file = Buffer.from('the lIbrary');
  const loader = newLoader();
  expect(await loader.load('python')).toMatchObject({
    fault: { message: expect.stringContaining('does not match its hash') },
  });
  library.file = file;
  expect(await textsOf(loader)).toEqual(texts);
});

test('the site sends only what peers have not', async () => {
  const { library, newLoader } = site();
  const loader = newLoader();
  const engine = loader.shared('python')!;
  await loader.load('python', undefined, async () => {
    expect(engine.missingSegments()).toEqual([0, 1]);
    engine.write(1, library.file);
  });
  expect(await textsOf(loader)).toEqual(texts);
  expect(library.ranges).toEqual([]);
});

test('peers read a segment as soon as it arrives, and from the cache at a later visit', async () => {
  const { library, newLoader } = site();
  const loader = newLoader();
  const engine = loader.shared('python')!;
  expect([await engine.isComplete(), await engine.read(1)]).toEqual([false, undefined]);
  let reading: Promise<Uint8Array | undefined> | undefined;
  await loader.load('python', undefined, async () => void (reading = engine.read(1)));
  const later = newLoader().shared('python')!;
  const expected = new Uint8Array(library.file);
  expect([await reading, await later.read(1)]).toEqual([expected, expected]);
  expect([await later.isComplete(), await later.read(2)]).toEqual([true, undefined]);
});

test('a failed download ends the reads that wait for it', async () => {
  const { library, newLoader } = site();
  library.connections.push({ fails: 502 });
  const loader = newLoader();
  let reading: Promise<unknown> | undefined;
  await loader.load(
    'python',
    undefined,
    async () => void (reading = loader.shared('python')!.read(1)),
  );
  expect(await reading).toBeUndefined();
});

test('a page whose files are gone is outdated', async () => {
  const { library, newLoader } = site();
  library.connections.push({ fails: 404 });
  expect(await newLoader().load('python')).toMatchObject({ fault: { code: 'not-found' } });
});
