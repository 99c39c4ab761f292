// Tests `lull operator`, which creates the key and signs lists, and the API that serves the lists
// and accepts reports.
import { appendFile, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { OperatorClient } from '../../web/adapters/server/operator-console-client.ts';
import {
  accessListKind,
  denyListKind,
  proofHeader,
  requestStatement,
} from '../../web/protocol/operator/signed-lists.ts';
import { encodeWire } from '../../web/lib/encoding/wire-codec.ts';
import { hexOf } from '../../web/lib/bytes/bytes.ts';
import {
  denyListStatement,
  parseSignedText,
  readDenyList,
  reportStatement,
  signedText,
} from '../../web/protocol/operator/deny-list.ts';
import { isSignedBy } from '../verify-signature.ts';
import type { ServerLimits } from '../limits.ts';
import { runOperatorCommand, operatorUsage } from './operator-command.ts';
import { readOperatorPublicKey, signingKey } from './operator-files.ts';
import { serverUnderTest, type ServerUnderTest } from '../testing/server-under-test.ts';
import { modeOf, privateMode } from '../testing/file-modes.ts';

const job = 'a'.repeat(64);
const code = 'c'.repeat(64);
const submitter = 'b'.repeat(64);
const day = Date.UTC(2026, 0, 1);

let directory: string;
let parent: string;
beforeAll(async () => {
  parent = await mkdtemp(join(tmpdir(), 'lull-operator-'));
});
afterAll(() => rm(parent, { recursive: true, force: true }));
let count = 0;
beforeEach(() => {
  directory = join(parent, `${count++}`);
});

async function operator(...args: string[]): Promise<string> {
  const lines: string[] = [];
  await runOperatorCommand(args, { directory, print: (line) => lines.push(line), now: () => day });
  return lines.join('\n');
}

/** A report signed as a tab would sign it, with test key number `who`. */
function reportBy(who: number, changes: Record<string, unknown> = {}, signer = who): string {
  const key = signingKey(who.toString(16).padStart(64, '0'));
  const report = {
    v: 1,
    reporter: key.identity,
    network: 'public',
    job,
    name: 'A job',
    submitter,
    codeHash: code,
    reason: 'mines',
    words: '',
    at: day,
  };
  const bytes = encodeWire({ ...report, ...changes });
  return signedText({
    bytes,
    signature: signingKey(signer.toString(16).padStart(64, '0')).sign(reportStatement(bytes)),
  });
}

describe('the operator command', () => {
  test('approves code and sets minimum versions', async () => {
    await operator('key');
    await operator('approve', code, 'The', 'poll');
    await operator('min-version', `https://lull.example/apps/${job}`, '3');
    expect((await operator('policy')).split('\n')).toEqual([
      `approved    ${code}  The poll`,
      `min-version ${job}  3`,
    ]);
    expect(await operator('list')).toBe('The deny list is empty.');
    for (const version of ['', '0', '1.5', 'two'])
      await expect(operator('min-version', job, version)).rejects.toThrow('from 1 to 999999999');
    await expect(operator('approve', code, 'x'.repeat(101))).rejects.toThrow('at most 100');
    await expect(operator('unapprove', job)).rejects.toThrow('not approved');
    await operator('unapprove', code);
    expect(await operator('min-version', job, '1')).toContain('No code is approved');
  });

  test('creates one private key, and signs each list with the next version', async () => {
    expect(await operator('key')).toContain(
      `The public key is ${await readOperatorPublicKey(directory)}.`,
    );
    expect(await modeOf(join(directory, 'operator.key'))).toBe(privateMode);
    await expect(operator('key')).rejects.toThrow('A key already exists');
    expect(await operator('list')).toBe('The deny list is empty.');
    await operator('deny', 'job', `https://lull.example/jobs/${job}`, 'It', 'sends', 'spam.');
    await operator('deny', 'identity', submitter, 'They send spam.');
    const output = await operator('deny', 'job', job, 'It sends spam, again.');
    expect(output.split('\n')).toEqual([
      'Version 3, signed 2026-01-01T00:00:00.000Z: 2 denied.',
      `identity ${submitter}  They send spam.`,
      `job      ${job}  It sends spam, again.`,
    ]);
    expect(await operator('allow', submitter)).not.toContain(submitter);
    await expect(operator('allow', submitter)).rejects.toThrow('not on the deny list');
    const { bytes, signature } = parseSignedText(
      await readFile(join(directory, 'deny-list.json'), 'utf8'),
    )!;
    expect(readDenyList(bytes)).toMatchObject({
      version: 4,
      entries: [{ what: 'job', id: job, reason: 'It sends spam, again.' }],
    });
    expect(
      isSignedBy(
        await readOperatorPublicKey(directory),
        denyListStatement(bytes),
        hexOf(signature),
      ),
    ).toBe(true);
  });

  test.each([
    [[], operatorUsage],
    [['deny', 'job', job], 'A reason is required'],
    [['deny', 'person', job, 'x'], 'job, code, identity or content'],
    [['deny', 'job', 'abc', 'x'], '64 hex digits'],
    [['deny', 'job', job, 'x'.repeat(201)], '200 characters'],
  ])('explains what is wrong with %j', async (args, message) => {
    await expect(operator(...args)).rejects.toThrow(message);
  });

  test('refuses to sign with the wrong key or to extend a list signed by another', async () => {
    await operator('key');
    await writeFile(join(directory, 'operator.pub'), `${'d'.repeat(64)}\n`);
    await expect(operator('deny', 'job', job, 'x')).rejects.toThrow('different keys');
  });
});

describe('the server', () => {
  const started: ServerUnderTest[] = [];
  afterAll(() => Promise.all(started.map((server) => server.close())));
  async function serve(limits: Partial<ServerLimits> = {}): Promise<ServerUnderTest> {
    const server = await serverUnderTest(limits, { operatorDirectory: directory });
    started.push(server);
    return server;
  }
  const post = (server: ServerUnderTest, body: string) =>
    server.get('/reports', { method: 'POST', body });
  const statusOf = async (server: ServerUnderTest, body: string) =>
    (await post(server, body)).status;

  test('publishes the operator key and serves the newest validly signed list', async () => {
    await operator('key');
    const server = await serve();
    expect(await (await server.get('/config.json')).json()).toMatchObject({
      operator: await readOperatorPublicKey(directory),
    });
    expect(await (await server.get('/deny-list.json')).json()).toBeNull();
    const versionOf = async () =>
      readDenyList(parseSignedText(await (await server.get('/deny-list.json')).text())!.bytes)!
        .version;
    await operator('deny', 'job', job, 'It sends spam.');
    await expect
      .poll(async () => (await (await server.get('/deny-list.json')).json()) !== null)
      .toBe(true);
    expect(await versionOf()).toBe(1);
    const bytes = encodeWire({ v: 1, version: 9, signedAt: day, entries: [] });
    await writeFile(
      join(directory, 'deny-list.json'),
      signedText({ bytes, signature: signingKey('1'.repeat(64)).sign(denyListStatement(bytes)) }),
    );
    await expect
      .poll(async () => {
        await server.get('/deny-list.json');
        return server.reports;
      })
      .toEqual(['deny-list.json is not signed by the key in operator.pub.']);
    expect(await versionOf()).toBe(1);
  });

  function consoleOf(server: ServerUnderTest, seed: string): OperatorClient {
    const { identity, sign } = signingKey(seed);
    return new OperatorClient(
      {
        identity,
        sign: async (bytes) => new Uint8Array(sign(bytes)),
        verify: async (by, bytes, signature) => isSignedBy(by, bytes, hexOf(signature)),
      },
      server.get,
    );
  }
  const ownSeed = async () => (await readFile(join(directory, 'operator.key'), 'utf8')).trim();

  test('accepts lists from the console, without conflicts with the command line', async () => {
    await operator('key');
    const server = await serve();
    const client = consoleOf(server, await ownSeed());
    await post(server, reportBy(1));
    expect(await client.reports()).toMatchObject([{ job, reason: 'mines' }]);
    const deny = (id: string) =>
      client.change(denyListKind, ({ entries }) => ({
        entries: [...entries, { what: 'code' as const, id, reason: 'Mines.' }],
      }));
    await deny(code);
    await operator('deny', 'job', job, 'Spam.');
    // The server may still serve the previous version.
    await deny(submitter).catch(() => deny(submitter));
    expect(await operator('list')).toMatch(/^Version 3, .*: 3 denied/);
  });

  test('refuses to show reports to, or accept lists from, any other key', async () => {
    await operator('key');
    const server = await serve();
    const stranger = consoleOf(server, '1'.repeat(64));
    await expect(stranger.reports()).rejects.toThrow('does not accept this key');
    await expect(stranger.change(accessListKind, () => ({}))).rejects.toThrow(
      'does not accept this key',
    );
    expect((await server.get('/reports')).status).toBe(403);
    const key = signingKey(await ownSeed());
    const statusAt = async (atMs: number) => {
      const headers = {
        [proofHeader]: `${atMs} ${hexOf(key.sign(requestStatement('GET', '/reports', atMs)))}`,
      };
      return (await server.get('/reports', { headers })).status;
    };
    expect([await statusAt(Date.now()), await statusAt(Date.now() - 120_000)]).toEqual([200, 403]);
  });

  test('does not start if OPERATOR_DIRECTORY has no key', async () => {
    await expect(serve()).rejects.toThrow('There is no operator.pub');
  });

  test('saves each report once, and prints it without control characters', async () => {
    await operator('key');
    const server = await serve();
    const words = 'Look:\u001B[2J\nnothing';
    expect(await statusOf(server, reportBy(1, { words }))).toBe(204);
    expect(await statusOf(server, reportBy(1, { words: 'again' }))).toBe(204);
    expect(await statusOf(server, reportBy(2, { reason: 'attacks' }))).toBe(204);
    const output = await operator('reports');
    expect(output.split('\n').slice(0, 2)).toEqual([
      '"A job", reported by 2',
      `  job       ${job}`,
    ]);
    expect(output).toContain('It makes money with my machine – Look: [2J nothing');
    await operator('deny', 'code', code, 'It sends spam.');
    expect(await operator('reports')).toContain('reported by 2 (denied)');
    expect(await server.metric('lull_reports_total')).toBe(2);
    await server.close();
    const again = await serve();
    expect(await statusOf(again, reportBy(1))).toBe(204);
    expect(
      (await readFile(join(directory, 'reports.jsonl'), 'utf8')).trim().split('\n'),
    ).toHaveLength(2);
  });

  test.each([
    ['what is no report', () => '{}', 400],
    ['a report signed by another', () => reportBy(1, {}, 2), 400],
    ['a reason that is not on the deny list', () => reportBy(1, { reason: 'boring' }), 400],
    ['what is too long', () => ' '.repeat(40_000), 413],
  ])('refuses %s', async (_, body, status) => {
    await operator('key');
    const server = await serve();
    expect(await statusOf(server, body())).toBe(status);
    await expect(stat(join(directory, 'reports.jsonl'))).rejects.toThrow('ENOENT');
  });

  test('rate-limits reports per address, and refuses them while the file is full', async () => {
    await operator('key');
    const few = await serve({ reportRate: { burst: 2, perSecond: 0 } });
    expect([
      await statusOf(few, reportBy(1)),
      await statusOf(few, reportBy(2)),
      await statusOf(few, reportBy(3)),
    ]).toEqual([204, 204, 429]);
    const size = (await stat(join(directory, 'reports.jsonl'))).size;
    const full = await serve({ reportsFileBytesMax: size + 10 });
    expect(await statusOf(full, reportBy(3))).toBe(503);
    await rm(join(directory, 'reports.jsonl'));
    expect(await statusOf(full, reportBy(3))).toBe(204);
    await appendFile(join(directory, 'reports.jsonl'), 'not a report\n');
    expect(await operator('reports')).toContain('reported by 1');
  });

  test('accepts no reports and denies nothing without an operator', async () => {
    const server = await serverUnderTest();
    started.push(server);
    expect(await statusOf(server, reportBy(1))).toBe(405);
    expect(await (await server.get('/deny-list.json')).json()).toBeNull();
    expect(await (await server.get('/config.json')).json()).toMatchObject({ operator: null });
  });
});
