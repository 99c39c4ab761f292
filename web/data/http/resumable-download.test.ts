import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ResumableDownload } from './resumable-download.ts';
import { FakeFileServer, type Connection } from './testing/fake-file-server.ts';

const text = '0123456789';
const times = (count: number, connection: Connection) => Array<Connection>(count).fill(connection);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function downloadOver(...connections: Connection[]) {
  const server = new FakeFileServer(new TextEncoder().encode(text), connections);
  const download = new ResumableDownload(server.request);
  const progress: string[] = [];
  /** Finishes the download, and returns the file's text or the error's message. */
  const finish = async () => {
    const outcome = download
      .blob((done, total) => progress.push(`${done}/${total}`))
      .then(
        (blob) => blob.text(),
        (error: Error) => error.message,
      );
    await vi.runAllTimersAsync();
    return outcome;
  };
  return { server, progress, finish };
}

test('there is no deadline while bytes arrive', async () => {
  const { server, progress, finish } = downloadOver({ msPerByte: 29_000 });
  expect(await finish()).toBe(text);
  expect(server.ranges).toEqual([null]);
  expect(progress).toEqual(Array.from(text, (_, i) => `${i + 1}/10`));
});

test.each(['reset', 'silent', 'closed'] as const)('resumes after a %s connection', async (how) => {
  const { server, finish } = downloadOver({ ends: [how, 3] }, { ends: [how, 4] });
  expect(await finish()).toBe(text);
  expect(server.ranges).toEqual([null, 'bytes=3-', 'bytes=7-']);
});

test('survives any number of breaks that bring bytes, and a restart of the server', async () => {
  const breaks = times(8, { ends: ['reset', 1] });
  expect(await downloadOver(...breaks, { fails: 'refused' }, { fails: 502 }).finish()).toBe(text);
});

test('skips what it has if the server ignores ranges', async () => {
  const { finish } = downloadOver({ ends: ['reset', 3] }, { ignoresRange: true });
  expect(await finish()).toBe(text);
});

test('gives up when no new bytes arrive, and continues on the next call', async () => {
  const { server, finish } = downloadOver(...times(7, { ignoresRange: true, ends: ['reset', 3] }));
  expect(await finish()).toBe('reset');
  expect(await finish()).toBe(text);
  expect(server.ranges.at(-1)).toBe('bytes=3-');
});

test.each<[string, Connection[]]>([
  ['refused', [{ fails: 'refused' }]],
  ['the server stopped responding', [{ ends: ['silent', 0] }]],
  ['the server responded with status 404', [{ ends: ['reset', 3] }, { fails: 404 }]],
])('does not retry after "%s"', async (message, connections) => {
  expect(await downloadOver(...connections).finish()).toBe(message);
});

test('does not join the parts of two files', async () => {
  const { server, finish } = downloadOver({ ends: ['silent', 3] });
  setTimeout(() => (server.file = new Uint8Array(20)), 1);
  expect(await finish()).toBe('the file changed during its download');
});
