import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, expect, test } from 'vitest';
import { LullError } from '../../client/sdk/errors.ts';
import { damagedLinkMessage, markedLink } from '../../lib/identity/private-link.ts';
import { runAppCommand } from './apps.ts';
import { parseArguments } from '../parse-arguments.ts';
import type { AppCommand } from '../commands/apps.ts';
import type { CommandContext } from '../command-context.ts';

const [id, key] = ['a'.repeat(64), 'b'.repeat(64)];
const folder = await mkdtemp(join(tmpdir(), 'lull-apps-'));
afterAll(() => rm(folder, { recursive: true }));

/** Runs a command against an app that echoes each call. */
async function lull(words: string[], input = '') {
  const call = async (value: unknown) => {
    if (value === 'refused' || value === 'unreachable') throw new LullError(value, 'No.');
    return value;
  };
  const net = {
    app: () => ({
      info: { runtime: 'js' },
      call,
      restart: async (options: object) => JSON.stringify(options),
    }),
    close: () => undefined,
  };
  const output = { out: '', err: '' };
  const code = await runAppCommand(
    parseArguments(words, { XDG_CONFIG_HOME: folder }) as AppCommand,
    {
      stdin: Readable.from([Buffer.from(input)]),
      stdout: { isTerminal: true, write: (text: string) => (output.out += text) },
      stderr: { write: (text: string) => (output.err += text) },
      env: {},
      signal: new AbortController().signal,
      connect: () => net,
    } as unknown as CommandContext,
  );
  return { code, ...output };
}

test('a link sets the site, app and credential, and keeps a private network of the same site', () => {
  const link = `https://lull.example/apps/${id}#credential=secret`;
  expect(parseArguments(['call', link], {})).toMatchObject({
    url: 'https://lull.example',
    id,
    credential: 'secret',
  });
  expect(
    parseArguments(['call', link], { LULL_URL: `https://lull.example/#join=${key}` }),
  ).toMatchObject({
    url: `https://lull.example/#join=${key}`,
  });
});

test('a private link without its key is refused, unless the site is named with that key', () => {
  const [site, app] = ['/', `/apps/${id}`].map((path) =>
    markedLink(`https://lull.example${path}`, key),
  ) as [string, string];
  const url = `https://lull.example/#join=${key}`;
  expect(parseArguments(['call', app], { LULL_URL: url })).toMatchObject({ url, id });
  for (const words of [
    ['call', app],
    ['donors', '--url', site],
    ['store', '--url', site],
    ['doctor', site],
  ])
    expect(() => parseArguments(words, {})).toThrow(damagedLinkMessage);
  expect(() => parseArguments(['gateway'], { LULL_URL: site })).toThrow(damagedLinkMessage);
});

test.each([
  [['call', 'poll'], '64 hex digits'],
  [['call', id, 'select', '1'], 'in quotes'],
  [['apps', 'grant', id], 'grant <app> <name>'],
  [['apps', 'end', id, '--from-snapshot'], 'lull apps restart'],
  [['host', 'app.py'], 'Python cannot be hosted'],
  [['host', 'absent.mjs'], 'no such file'],
  [['host', 'absent app.js'], 'Cannot find absent.wasm'],
])('%j is rejected with a remedy', async (words, message) => {
  await expect(lull(words)).rejects.toThrow(message);
});

test('a stream of calls continues after a rejected call, and stops when the app is unreachable', async () => {
  expect(await lull(['call', id], '[1, 2]\nrefused\ntea\n')).toEqual({
    code: 1,
    out: '[1,2]\ntea\n',
    err: 'lull: line 2: No.\n',
  });
  expect((await lull(['call', id, '--json', '--lines'], '1\nrefused\n')).out).toMatch(
    /^"1"\n\{"error":".+"\}\n$/,
  );
  await expect(lull(['call', id], '1\nunreachable\n')).rejects.toMatchObject({
    code: 'unreachable',
    message: 'line 2: No.',
  });
});

test('control characters in a response do not reach the terminal', async () => {
  expect((await lull(['call', id, 'a\u001B[2Jb'])).out).toBe('a[2Jb\n');
});

test('restart forwards its options', async () => {
  expect((await lull(['apps', 'restart', id, '--from-snapshot', '--history', '2'])).out).toBe(
    '{"fromSnapshot":true,"history":2}\n',
  );
});
