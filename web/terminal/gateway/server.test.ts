// The gateway over real HTTP, with a stand-in for its page: who may ask, and whether all is as /openapi.json says.
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import Ajv from 'ajv/dist/2020.js';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { AppInfo } from '../../sdk/app-types.ts';
import { otherSite, type OtherSite } from '../other-site.ts';
import type { Status } from '../page-calls.ts';
import { Bodies } from './bodies.ts';
import type { GatewayCalls, Read } from './in-page.ts';
import type { openApi } from './openapi.ts';
import { gatewayServer } from './server.ts';

const token = 'secret';
const id = 'a'.repeat(64);
const status: Status = {
  id,
  name: 'Squares',
  state: 'running',
  reason: '',
  closable: true,
  progress: { items: 2, committed: 1, running: 1, failed: 0, ratePerSecond: 0.5, etaSeconds: null },
  others: 1,
};
const line = (result: object) => `${JSON.stringify(result)}\n`;
const complete: readonly Read[] = [
  { pieces: [line({ index: 0, value: 1, by: [id], tookMs: 1.5 })], over: false },
  {
    pieces: [line({ index: 1, error: { name: 'E', message: 'no', stack: '', input: 2 }, by: [], tookMs: 0, logs: ['a'] })],
    over: true,
  },
];

let reads: Read[] = [];
let page: OtherSite;
let server: Server;
let url: string;
/** What the page was asked last, and what it was sent. */
let asked: { readonly name: string; readonly args: readonly unknown[]; readonly sent?: string };

const app: AppInfo = {
  id,
  name: 'Poll',
  owner: id,
  ended: false,
  asleep: false,
  members: ['p'],
  replicas: 3,
  runtime: 'js',
  version: 1,
  code: id,
  codeHash: id,
  args: undefined,
  callMs: 1,
  memoryMiB: undefined,
  createdAt: 1,
  expiresAt: 2,
  access: 'anybody',
  callers: [],
  here: false,
  problem: '',
};
/** Where a request for apps is not answered with the app. */
const appAnswers = new Map<unknown, unknown>([
  ['list', [app]],
  ['upgrade', { version: 2, from: 'state' }],
  ['grant', 'secret'],
]);

/** As the page answers. */
const answers: { [Name in Exclude<keyof GatewayCalls, 'app'>]: Awaited<ReturnType<GatewayCalls[Name]>> } = {
  connect: undefined,
  network: { site: 'http://localhost:8787', identity: id, name: 'calm-otter', others: 3, encodedValues: true },
  submit: status,
  soap: { status: 200, text: '<a/>' },
  jobs: [status],
  status,
  standing: {
    members: [
      { peer: 'p' as never, identity: id as never, name: 'n', self: true, answered: true, allocated: null, claimed: 0, runs: [], why: '' },
    ],
    constraints: [{ members: 1, words: 'in use by their owner' }],
    sentence: '1 member: in use by their owner.',
    waiting: 1,
    claimed: 0,
    lentItems: 0,
  },
  reduced: '{"sum":3}\n',
  read: 1,
  readLogs: 2,
  next: { pieces: [], over: true },
  endReading: undefined,
  inputs: { pieces: ['1\n{"$bytes":""}\n'], count: 2, over: true },
  append: 2,
  change: status,
  retry: status,
  prioritise: status,
  put: { object: 'o' as never, size: 3, name: '', type: 'text/plain' },
  get: undefined,
};

beforeAll(async () => {
  const bodies = new Bodies();
  page = await otherSite({}, bodies.answering);
  const call = async (name: keyof GatewayCalls, ...args: readonly unknown[]) => {
    if (name === 'endReading') return undefined;
    if (name === 'next' && args[0] === answers.readLogs) return { pieces: [line({ index: 1, logs: ['a'] })], over: true };
    if (name === 'next') return reads.shift();
    const at = args.find((arg) => typeof arg === 'string' && arg.startsWith('/')) as string | undefined;
    if (name === 'get') await fetch(page.origin + at, { method: 'POST', body: 'data' });
    const sent = at === undefined || name === 'get' ? undefined : await (await fetch(page.origin + at)).text();
    if (name !== 'read') asked = { name, args, ...(sent !== undefined && { sent }) };
    return name === 'app' ? JSON.stringify(appAnswers.get(args[0]) ?? app) : answers[name];
  };
  server = createServer(gatewayServer({ about: { network: null, attached: false }, call: call as never, bodies, token, url: () => url }));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(async () => {
  server.closeAllConnections();
  server.close();
  await page.close();
});

const ask = (path: string, options: Omit<RequestInit, 'headers'> & { readonly headers?: Record<string, string> } = {}) =>
  fetch(url + path, { ...options, headers: { Authorization: `Bearer ${token}`, ...options.headers } });
const post = (path: string, body?: string, headers: Record<string, string> = {}) =>
  ask(path, { method: 'POST', headers, ...(body !== undefined && { body }) });

describe('/openapi.json', () => {
  /** A body for each that takes one, as its schema has it. */
  const bodies: Readonly<Record<string, unknown>> = {
    '/jobs': { code: 'export default (n) => n', inputs: { range: [0, 2] }, limits: { itemMs: 1 }, shared: { 'a.txt': 'a' } },
    '/jobs/{id}/inputs': [1, { $bytes: '' }],
    '/jobs/{id}/retry': [0],
    '/jobs/{id}/priority': 5,
    '/apps': { code: 'export const onCall = () => 1', replicas: 3 },
    '/apps/{id}/call': { vote: 'tea' },
    '/apps/{id}/upgrade': { code: 'notes', programs: { notes: { $bytes: '' } } },
    '/apps/{id}/configure': { access: 'invited' },
    '/apps/{id}/grant': 'Guest',
    '/apps/{id}/revoke': 'Guest',
  };

  test('all that it lists is there, takes what it says and answers what it says', async () => {
    const description = (await (await fetch(`${url}/openapi.json`)).json()) as ReturnType<typeof openApi>;
    const ajv = new Ajv({ strictSchema: true, allowUnionTypes: true, strictTypes: false, formats: { binary: true, 'date-time': true } });
    ajv.addKeyword('components').addSchema({ $id: 'all', components: description.components });
    const fits = (schema: object, value: unknown) => {
      const found = JSON.parse(JSON.stringify(schema).replaceAll('"#/', '"all#/')) as object;
      expect({ value, errors: ajv.validate(found, value) || ajv.errors }).toEqual({ value, errors: true });
    };
    let tried = 0;
    for (const [path, operations] of Object.entries(description.paths))
      for (const [method, { requestBody, responses }] of Object.entries(operations)) {
        const given = bodies[path];
        const inJson = (requestBody?.content as Record<string, { schema: object }> | undefined)?.['application/json'];
        if (inJson !== undefined) fits(inJson.schema, given);
        reads = [...complete];
        const answer = await ask(path.replace('{id}', id), {
          method: method.toUpperCase(),
          ...(requestBody !== undefined && { body: JSON.stringify(given ?? 'any') }),
        });
        const content = (responses as unknown as Record<string, { content: Record<string, { schema: object }> } | undefined>)[answer.status]
          ?.content;
        const type = answer.headers.get('content-type')!.split(';')[0]!;
        const said = content?.[type] ?? content?.['application/octet-stream'];
        expect(said, `${method} ${path}: ${answer.status} ${type}`).toBeDefined();
        const text = await answer.text();
        if (type === 'application/x-ndjson') for (const one of text.trim().split('\n')) fits(said!.schema, JSON.parse(one));
        if (type === 'application/json') fits(said!.schema, JSON.parse(text));
        tried++;
      }
    expect(tried).toBeGreaterThan(15);
  });
});

describe('who may ask', () => {
  test('a program with the token, in either form', async () => {
    expect((await fetch(`${url}/jobs`, { headers: { Authorization: `Basic ${btoa(`lull:${token}`)}` } })).status).toBe(200);
    const without = await fetch(`${url}/jobs`);
    expect([without.status, await without.json()]).toEqual([401, { code: 'unauthorised', message: expect.stringContaining('token') }]);
    expect((await ask('/jobs', { headers: { Authorization: 'Bearer secrets' } })).status).toBe(401);
  });

  test('no page, whose browser would send the token by itself once the person has opened an address with it', async () => {
    const from: readonly Record<string, string>[] = [
      { Origin: 'https://other.example' },
      { Origin: 'null' },
      { 'Sec-Fetch-Site': 'cross-site' },
    ];
    for (const headers of from) {
      // What a page may send anywhere without being asked back.
      const answer = await post('/jobs', '{}', { ...headers, 'Content-Type': 'text/plain' });
      expect([answer.status, await answer.json()]).toEqual([403, { code: 'refused', message: expect.stringContaining('/sdk.js') }]);
    }
  });
});

describe('requests', () => {
  test('what is sent reaches the page whole, with its type', async () => {
    await post('/objects?name=a.txt', 'abc', { 'Content-Type': 'text/plain' });
    expect(asked).toEqual({ name: 'put', args: [expect.stringMatching(/^\//), { name: 'a.txt', type: 'text/plain' }], sent: 'abc' });
    await post(`/jobs/${id}/retry`);
    expect(asked).toEqual({ name: 'retry', args: [id, undefined] });
  });

  test.each([
    ['/jobs?form=xml', 400, 'bad-input', 'form is one of full, json, typed, encoded, csv, stdout.'],
    ['/jobs?from=1', 400, 'bad-input', 'There is no "from" here: after "?" come form, formulaGuard and order.'],
    ['/job', 404, 'not-found', 'There is no POST /job: /openapi.json lists what there is.'],
    [`/jobs/${id}`, 404, 'not-found', `There is no POST /jobs/${id}: there is GET.`],
    [`/jobs/${id}/priority`, 400, 'bad-input', 'What was sent is no JSON.'],
  ])('%s is refused with a sentence and a code', async (path, wanted, code, message) => {
    const answer = await post(path, 'high');
    expect([answer.status, await answer.json()]).toEqual([wanted, { code, message }]);
  });
});

describe('results', () => {
  const fault = { code: 'job-ended', message: 'The code cannot be loaded.' };

  test('a job that gives none is an error', async () => {
    reads = [{ pieces: [], over: true, fault }];
    const answer = await ask(`/jobs/${id}/results`);
    expect([answer.status, await answer.json()]).toEqual([409, fault]);
  });

  test('where there are some, the last line says why there are no more, and the answer is cut off', async () => {
    reads = [complete[0]!, { pieces: [], over: true, fault }];
    const answer = await post('/jobs?form=full', '{}');
    expect([answer.status, answer.headers.get('lull-job')]).toEqual([200, id]);
    let text = '';
    const reading = (async () => {
      for await (const chunk of answer.body!) text += Buffer.from(chunk).toString();
    })();
    await expect(reading).rejects.toThrow('terminated');
    expect(text).toBe(`${complete[0]!.pieces.join('')}${JSON.stringify(fault)}\n`);
  });
});
