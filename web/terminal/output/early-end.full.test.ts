// Differential test: jobs on real kernels end at random moments, and every writer must agree with a
// plain loop over the inputs.
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { get, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { downloadResults } from '../../dashboard/job/results/download-results.ts';
import { envelope } from '../../lib/encoding/soap.ts';
import { TestGroup } from '../../kernel/testing/test-group.ts';
import type { NodeNet } from '../../client/node/connect.ts';
import { lullOf } from '../../client/sdk/testing/lull-of.ts';
import type { Job } from '../../client/api/types.ts';
import { parseArguments } from '../parse-arguments.ts';
import { gatewayServer } from '../gateway/server.ts';
import { handleSoapRequest } from '../gateway/soap.ts';
import { serviceNamespace } from '../gateway/wsdl.ts';
import { runJobCommand } from '../handlers/job-runner.ts';
import { exitCodes, type CommandContext } from '../command-context.ts';

const browser = vi.hoisted(() => ({ lull: {}, download: new Blob() }));
vi.mock('../../dashboard/downloads/save-blob.ts', () => ({
  save: (blob: Blob) => (browser.download = blob),
}));

/** The SDK of the test's submitter. */
const connect = async () => ({ ...browser.lull, close: async () => undefined }) as NodeNet;

let folder: string;
let gateway: Server;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-early-end-'));
  await writeFile(join(folder, 'job.mjs'), 'export default (row) => row;');
  await writeFile(join(folder, 'rows.ndjson'), rows.map((row) => JSON.stringify(row)).join('\n'));
  gateway = gatewayServer({
    about: { network: null, attached: false },
    net: connect,
    gracePeriod: async () => undefined,
    delayExit: () => undefined,
    token: 'secret',
    url: () => '',
  }).listen(0, '127.0.0.1');
  await once(gateway, 'listening');
});
afterAll(async () => {
  gateway.closeAllConnections();
  gateway.close();
  await rm(folder, { recursive: true });
});

const rows = Array.from({ length: 40 }, (_, index) => ({ n: 1_000 - 7 * index }));
const local = rows.map(({ n }) => ({ stdout: `of ${n};`, files: {} }));

const forms = ['json', 'full', 'csv', 'stdout'] as const;
const linesOf = (text: string) =>
  text.split(/\r?\n/).filter((line) => line !== '' && !line.startsWith('{"code"'));

/**
 * Checks each value against the item that a reader would attribute it to, and returns those items.
 */
function itemsIn(form: string, text: string): number[] {
  const indexOf = (n: unknown) => rows.findIndex((row) => row.n === Number(n));
  if (form === 'stdout') return [...text.matchAll(/of (\d+);/g)].map(([, n]) => indexOf(n));
  return linesOf(text)
    .slice(form === 'csv' ? 1 : 0)
    .flatMap((line, position) => {
      const [, n] = /of (\d+);/.exec(line) ?? [];
      if (n === undefined) return [];
      const input = form === 'csv' ? /^\d+/.exec(line)?.[0] : undefined;
      const stated = /"index":(\d+)/.exec(line)?.[1];
      const index = input === undefined ? Number(stated ?? position) : indexOf(input);
      expect(line).toContain(local[index]!.stdout);
      return [index];
    });
}

async function terminal(argv: readonly string[], signal = new AbortController().signal) {
  const output = { stdout: '', stderr: '' };
  const context = {
    stdin: Readable.from([]),
    stdout: { write: async (text: string) => void (output.stdout += text) },
    stderr: { write: (text: string) => (output.stderr += text) },
    env: {},
    signal,
    connect,
  } as unknown as CommandContext;
  const exitCode = await runJobCommand(
    parseArguments([...argv, '--identity', join(folder, 'identity')], {}) as Parameters<
      typeof runJobCommand
    >[0],
    context,
  );
  return { ...output, exitCode };
}

function fromGateway(path: string): Promise<{ text: string; isComplete: boolean }> {
  const { port } = gateway.address() as AddressInfo;
  return new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port, path, auth: 'lull:secret' }, (response) => {
      let text = '';
      response.on('data', (chunk) => (text += String(chunk)));
      response.on('close', () =>
        resolve({ text, isComplete: response.complete && response.statusCode === 200 }),
      );
    }).on('error', reject);
  });
}

const plans = fc.record({
  durations: fc.array(fc.integer({ min: 200, max: 900 }), {
    minLength: rows.length,
    maxLength: rows.length,
  }),
  /** Still runs when the job ends, and so leaves a gap. */
  straggler: fc.integer({ min: 0, max: 4 }),
  endsAfter: fc.integer({ min: 8, max: 22 }),
});
const endings = ['failure', 'time limit', 'cancel', 'SIGINT', 'SIGTERM'] as const;
const cases = fc
  .sample(plans, { seed: 38, numRuns: endings.length * forms.length, unbiased: true })
  .map((plan, at) => ({
    ...plan,
    at,
    ending: endings[at % endings.length]!,
    form: forms[at % forms.length]!,
  }));

test.each(cases)(
  '$ending during lull map --$form',
  async ({ at, durations, straggler, endsAfter, ending, form }) => {
    let isFailing = false;
    const group = new TestGroup({
      seed: `early end ${at}`,
      script: (index) => {
        if (index === straggler) return { ms: 50_000, value: local[index] };
        return isFailing
          ? { ms: 100, error: 'no fit' }
          : { ms: durations[index]!, value: local[index] };
      },
    });
    // An item fails once three donors have tried it, and one more is busy with the straggler.
    const peers = [];
    for (const name of ['submitter', 'a', 'b', 'c', 'd']) peers.push(await group.start(name));
    for (const donor of peers.slice(1)) await group.donate(donor);
    await group.joined(peers, 4);
    const lull = lullOf(group, peers[0]!);
    const submitted = new Promise<{ job: Job }>((resolve) => {
      const map = (...[code, inputs, options]: Parameters<typeof lull.map>) => {
        const job = lull.map(code, inputs, {
          ...options,
          ...(ending === 'time limit' && { limits: { totalMs: endsAfter * 550 } }),
        });
        resolve({ job });
        return job;
      };
      browser.lull = { ...lull, map };
    });
    /** Advances virtual time while real I/O goes on. */
    const finish = async <T>(work: Promise<T>): Promise<T> => {
      const settled = work.then(
        () => true,
        () => true,
      );
      while (!(await Promise.race([settled, nextTurn(false)]))) await group.clock.advance(10);
      return work;
    };

    const signals = new AbortController();
    const mapping = terminal(
      [
        'map',
        join(folder, 'job.mjs'),
        join(folder, 'rows.ndjson'),
        `--${form}`,
        '--failures-max',
        '0',
      ],
      signals.signal,
    );
    const { job } = await submitted;
    await group.clock.until(
      () => job.progress.committed >= endsAfter || job.state === 'failed',
      45_000,
      'the first results',
    );
    const committedBefore = job.progress.committed;
    if (ending === 'failure') isFailing = true;
    if (ending === 'cancel') await finish(job.cancel());
    if (ending === 'SIGINT') signals.abort(exitCodes.interrupted);
    if (ending === 'SIGTERM') signals.abort(exitCodes.terminated);
    const mapped = await finish(mapping);
    expect(mapped.exitCode).toBe(signals.signal.reason ?? exitCodes.failed);
    expect(mapped.stderr).toMatch(/No result for \d+ of 40 items/);
    const printed = itemsIn(form, mapped.stdout);
    expect(printed.length).toBeGreaterThanOrEqual(committedBefore);
    expect(job.state).toBe(
      {
        failure: 'failed',
        'time limit': 'failed',
        cancel: 'cancelled',
        SIGINT: 'cancelled',
        SIGTERM: 'paused',
      }[ending],
    );

    await group.clock.advance(5_000);
    const finished = (await finish(job.peek(0, rows.length)))
      .filter((result) => 'value' in result)
      .map(({ index }) => index);
    expect(finished).not.toContain(straggler);
    expect(finished.at(-1)).toBeGreaterThan(straggler);
    for (const each of forms) {
      const { stdout } = await finish(terminal(['results', job.id, `--${each}`, '--partial']));
      expect(itemsIn(each, stdout)).toEqual(finished);
    }
    for (const kind of ['csv', 'json', 'ndjson'] as const) {
      await finish(downloadResults(job, kind, { manifest: { columns: ['n'], runtime: 'js' } }));
      expect(itemsIn(kind, await browser.download.text())).toEqual(finished);
    }

    expect(
      mapped.stderr.includes(
        `run "lull resume ${job.id}", then "lull results ${job.id} --${form}"`,
      ),
    ).toBe(ending === 'SIGTERM');
    await finish(
      ending === 'SIGTERM' ? expectResumable(job) : expectReportedAsIncomplete(job, finished),
    );
  },
);

async function expectResumable(job: Job): Promise<void> {
  await terminal(['resume', job.id]);
  expect(await job.values()).toEqual(local);
}

/** The writers that wait for the job's end. */
async function expectReportedAsIncomplete(job: Job, finished: readonly number[]): Promise<void> {
  for (const query of [
    ...forms,
    'typed',
    'csv&order=completed',
    'full&order=completed',
    'typed&order=completed',
  ]) {
    const [form = ''] = query.split('&');
    const read = async (partial: string) => {
      const path = `/jobs/${job.id}/results?form=${query}&partial=${partial}`;
      const { text, isComplete } = await fromGateway(path);
      return [itemsIn(form, text).toSorted((a, b) => a - b), isComplete];
    };
    expect(await read('off')).toEqual([form === 'csv' ? [] : finished, false]);
    expect(await read('on')).toEqual([finished, true]);
  }
  const soap = await handleSoapRequest(
    envelope('', `<map xmlns="${serviceNamespace}"/>`),
    async () => job,
  );
  expect(soap.text).toMatch(/job-ended|item-failed/);
  await expect(job.values()).rejects.toThrow(/failed|cancelled|processor time/);
  const folded: unknown[] = [];
  await expect(job.reduce((_, value) => folded.push(value), 0)).rejects.toThrow(
    /no fit|cancelled|processor time/,
  );
  expect(folded).toEqual(local.slice(0, folded.length));
}
