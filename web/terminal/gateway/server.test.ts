// Tests the gateway over real HTTP with a fake connection: authentication, and conformance to
// /openapi.json.
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import Ajv from 'ajv/dist/2020.js';
import { afterAll, beforeAll, describe, expect, test, onTestFinished, vi } from 'vitest';
import { envelope, readEnvelope } from '../../lib/encoding/soap.ts';
import { totalsOf } from '../../data/timing/time-account.ts';
import type { App, AppInfo } from '../../client/api/app-types.ts';
import type { Job, Result } from '../../client/api/types.ts';
import { attachmentsType } from '../output/attachments.ts';
import { fakeNet, jobId as id, valueAt } from '../testing/fake-net.ts';
import type { openApi } from './openapi.ts';
import { gatewayServer } from './server.ts';
import { serviceNamespace } from './wsdl.ts';

const token = 'secret';
const complete: readonly Result[] = [
  { index: 0, value: 1, by: [id], tookMs: 1.5 },
  {
    index: 1,
    error: { name: 'E', message: 'no', stack: '', input: 2 },
    by: [],
    tookMs: 0,
    logs: ['a'],
  },
];

const about = { network: null, attached: false };
/** A SOAP call fails if any item does. */
const successful = [0, 1, 2].map((index) => valueAt(index, 1));
let results = complete;
let server: Server;
let url: string;
let stored: unknown[] = [];

const app: AppInfo = {
  id,
  name: 'Poll',
  owner: id,
  ended: false,
  asleep: false,
  warning: '',
  members: ['p'],
  replicas: 3,
  runtime: 'js',
  version: 1,
  history: 1,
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
const nothing = async () => undefined;
const hosted = {
  find: async () => app,
  call: async () => 'tea',
  upgrade: async () => ({ version: 2, from: 'state' }),
  grant: async () => 'secret',
  copies: async () => [],
  findings: async () => [],
  ...Object.fromEntries(
    ['configure', 'revoke', 'restart', 'end'].map((method) => [method, nothing]),
  ),
} as unknown as App;

const { net, calls } = fakeNet(
  () => results,
  {
    progress: { items: 2, committed: 2, running: 0, failed: 0, ratePerSecond: 0, etaSeconds: null },
    timing: async () => ({ ms: totalsOf([]), advice: 'Start-up took long.', complete: true }),
    status: async () => ({
      members: [
        {
          peer: 'p' as never,
          identity: id as never,
          name: 'n',
          self: true,
          answered: true,
          allocated: null,
          claimed: 0,
          runs: [],
          reason: '',
        },
      ],
      constraints: [{ members: 1, words: 'in use by their owner' }],
      message: '1 member: in use by their owner.',
      waiting: 1,
      claimed: 0,
      leasedItems: 0,
    }),
    source: async () => ({ runtime: 'js', code: '', reduce: null }),
    inputs: async () => [1, new Uint8Array(0)],
    peek: async () => [...complete],
    overview: async () => ({
      spans: [{ range: [0, 2], state: 'committed', by: '' }],
      contributors: [],
    }),
    findings: async () => [],
    reduced: async () => ({ sum: 3 }),
    append: async () => 2,
    move: async () => true,
  },
  {
    app: () => hosted,
    host: async () => hosted as never,
    findApps: async () => [app],
    get: async () => new Blob(['data']),
    jobs: () => [{ state: 'uploading', reason: 'Uploading a job.' } as Job],
    deleteFile: nothing,
    storage: async () => ({ bytes: 5, jobs: { [id]: 5 }, files: [] }),
    pythonVersions: async () => ['python-3.14.0'],
    pythonPackages: async () => [],
    pythonRequirements: async () => ['six'],
    hasPythonPackage: async () => true,
    async put(data, options) {
      stored = [await (data as Blob).text(), options];
      return { object: 'o' as never, size: 3, name: '', type: 'text/plain' };
    },
  },
);

beforeAll(async () => {
  server = createServer(
    gatewayServer({
      about,
      net: async () => net,
      gracePeriod: async () => undefined,
      delayExit: () => undefined,
      token,
      url: () => url,
    }),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

const soapCall = (header = '') =>
  envelope(header, `<map xmlns="${serviceNamespace}"><code>c</code><item>1</item></map>`);
const ask = (
  path: string,
  options: Omit<RequestInit, 'headers'> & { readonly headers?: Record<string, string> } = {},
) =>
  fetch(url + path, {
    ...options,
    headers: { Authorization: `Bearer ${token}`, ...options.headers },
  });
const post = (path: string, body?: string, headers: Record<string, string> = {}) =>
  ask(path, { method: 'POST', headers, ...(body !== undefined && { body }) });

describe('/openapi.json', () => {
  /** A schema-valid body for each route that takes one. */
  const bodies: Readonly<Record<string, unknown>> = {
    '/jobs': {
      code: 'export default (n) => n',
      inputs: { range: [0, 2] },
      limits: { itemMs: 1 },
      shared: { 'a.txt': 'a' },
    },
    '/jobs/{id}/inputs': [1, { $bytes: '' }],
    '/jobs/{id}/release': [[0, 1]],
    '/jobs/{id}/withdraw': { ranges: [[0, 1]], computedLocally: 2 },
    '/jobs/{id}/extend': '2030-01-31',
    '/jobs/{id}/retry': [0],
    '/jobs/{id}/priority': 5,
    '/jobs/{id}/layers': [{ kind: 'meter' }],
    '/jobs/{id}/move': 0,
    '/apps': { code: 'export const onCall = () => 1', replicas: 3 },
    '/apps/{id}/call': { vote: 'tea' },
    '/apps/{id}/upgrade': { code: 'notes', programs: { notes: { $bytes: '' } } },
    '/apps/{id}/configure': { access: 'invited' },
    '/apps/{id}/restart': { fromSnapshot: true },
    '/apps/{id}/grant': 'Guest',
    '/apps/{id}/revoke': 'Guest',
  };

  test('every listed route exists, and matches its request and response schemas', async () => {
    const description = (await (await fetch(`${url}/openapi.json`)).json()) as ReturnType<
      typeof openApi
    >;
    const ajv = new Ajv({
      strictSchema: true,
      allowUnionTypes: true,
      strictTypes: false,
      formats: { binary: true, 'date-time': true },
    });
    ajv.addKeyword('components').addSchema({ $id: 'all', components: description.components });
    const fits = (schema: object, value: unknown) => {
      const found = JSON.parse(JSON.stringify(schema).replaceAll('"#/', '"all#/')) as object;
      expect({ value, errors: ajv.validate(found, value) || ajv.errors }).toEqual({
        value,
        errors: true,
      });
    };
    onTestFinished(() => void (results = complete));
    let tried = 0;
    for (const [path, operations] of Object.entries(description.paths))
      for (const [method, { requestBody, responses }] of Object.entries(operations)) {
        results = path === '/soap' ? successful : complete;
        const given = bodies[path];
        const inJson = (requestBody?.content as Record<string, { schema: object }> | undefined)?.[
          'application/json'
        ];
        if (inJson !== undefined) fits(inJson.schema, given);
        const response = await ask(path.replace('{id}', id), {
          method: method.toUpperCase(),
          ...(requestBody !== undefined && {
            body: path === '/soap' ? soapCall() : JSON.stringify(given ?? 'any'),
          }),
        });
        const content = (
          responses as unknown as Record<
            string,
            { content: Record<string, { schema: object }> } | undefined
          >
        )[response.status]?.content;
        const type = response.headers.get('content-type')!.split(';')[0]!;
        const said = content?.[type] ?? content?.['application/octet-stream'];
        expect(said, `${method} ${path}: ${response.status} ${type}`).toBeDefined();
        const text = await response.text();
        if (type === 'application/x-ndjson')
          for (const one of text.trim().split('\n')) fits(said!.schema, JSON.parse(one));
        if (type === 'application/json') fits(said!.schema, JSON.parse(text));
        tried++;
      }
    expect(tried).toBeGreaterThan(15);
  });
});

describe('authentication', () => {
  test('accepts the token by Basic or Bearer authentication', async () => {
    expect(
      (await fetch(`${url}/jobs`, { headers: { Authorization: `Basic ${btoa(`lull:${token}`)}` } }))
        .status,
    ).toBe(200);
    const without = await fetch(`${url}/jobs`);
    expect([without.status, await without.json()]).toEqual([
      401,
      { code: 'unauthorised', message: expect.stringContaining('token') },
    ]);
    expect(without.headers.get('www-authenticate')).toBe('Basic realm="lull", Bearer realm="lull"');
    for (const wrong of ['Bearer secrets', 'Bearer secreT'])
      expect((await ask('/jobs', { headers: { Authorization: wrong } })).status).toBe(401);
  });

  test('rejects web pages, since a browser resends a token that it has seen in a URL', async () => {
    const from: readonly Record<string, string>[] = [
      { Origin: 'https://other.example' },
      { Origin: 'null' },
      { 'Sec-Fetch-Site': 'cross-site' },
    ];
    for (const headers of from) {
      // A page may send this anywhere without a CORS preflight.
      const response = await post('/jobs', '{}', { ...headers, 'Content-Type': 'text/plain' });
      expect([response.status, await response.json()]).toEqual([
        403,
        { code: 'refused', message: expect.stringContaining('/sdk.js') },
      ]);
    }
  });
});

describe('requests', () => {
  test('results are acknowledged once they are sent to the submitter, but not to a later reader', async () => {
    const acknowledge = vi.spyOn(net.job(id)!, 'acknowledge');
    for (const path of ['results', 'reduced', 'results?attached=on&acknowledge=off', 'logs'])
      await (await ask(`/jobs/${id}/${path}`)).text();
    expect(acknowledge).not.toHaveBeenCalled();
    await (await post('/jobs?form=full', '{ "inputs": [1] }')).text();
    await (await ask(`/jobs/${id}/results?acknowledge=on`)).text();
    await vi.waitFor(() => expect(acknowledge).toHaveBeenCalledTimes(2));
  });

  test("appends do not read the job's code again", async () => {
    const append = async () => (await post(`/jobs/${id}/inputs`, '[1]')).json();
    await append();
    const source = vi.spyOn(net.job(id)!, 'source');
    expect(await append()).toBe(2);
    expect(source).not.toHaveBeenCalled();
  });

  test('an upload is listed while it runs', async () => {
    const listed = async () => (await ask('/uploads')).json();
    let meanwhile: unknown;
    vi.spyOn(net, 'put').mockImplementationOnce(async (_, options) => {
      options!.onProgress!(2 ** 20, 2 ** 22);
      meanwhile = await listed();
      throw new Error('interrupted');
    });
    await post('/objects', 'abc');
    expect(meanwhile).toEqual([expect.stringMatching(/^Uploading 1.* of 4/), 'Uploading a job.']);
    expect(await listed()).toEqual(['Uploading a job.']);
  });

  test.each([
    ["to a script's own gateway", true, false],
    ['of a pool', false, true],
  ])('a submission %s is abandoned when the script disconnects', async (_, attached, transient) => {
    about.attached = attached;
    onTestFinished(() => void (about.attached = false));
    const script = new AbortController();
    const submit = vi.spyOn(net, 'submit').mockImplementationOnce(() => {
      script.abort();
      return new Promise(() => undefined);
    });
    const body = JSON.stringify({ code: 'c', inputs: [1], transient });
    await ask('/jobs', { method: 'POST', body, signal: script.signal }).catch(() => undefined);
    await vi.waitFor(() => expect(submit.mock.lastCall![0].signal!.aborted).toBe(true));
  });

  test('an upload arrives complete, with its media type', async () => {
    await post('/objects?name=a.txt', 'abc', { 'Content-Type': 'text/plain' });
    expect(stored).toMatchObject(['abc', { name: 'a.txt', type: 'text/plain' }]);
    await post(`/jobs/${id}/retry`);
    await post(`/jobs/${id}/priority`, '5');
    expect(calls.slice(-2)).toEqual([['retry'], ['setPriority', 5]]);
  });

  test.each([
    [
      '/jobs?form=xml',
      400,
      'bad-input',
      'form must be one of full, json, typed, encoded, csv, xlsx, stdout.',
    ],
    ['/jobs?from=1', 400, 'bad-input', 'Unknown query parameter "from". Did you mean "form"?'],
    ['/job', 404, 'not-found', 'No route for POST /job: see /openapi.json.'],
    [`/jobs/${id}`, 404, 'not-found', `No route for POST /jobs/${id}: use GET and DELETE.`],
    [
      `/jobs/${id}/priority`,
      400,
      'bad-input',
      expect.stringContaining('The request body is not valid JSON'),
    ],
  ])('%s is rejected with a message and a code', async (path, wanted, code, message) => {
    const response = await post(path, 'high');
    expect([response.status, await response.json()]).toEqual([wanted, { code, message }]);
  });
});

describe('SOAP', () => {
  const faultOf = async (response: Response) => [
    response.status,
    readEnvelope(await response.text()).body[0]!.children[0]!.children[0]?.text,
  ];

  test('a mandatory header block is refused, unless it is meant for another role', async () => {
    results = successful;
    onTestFinished(() => void (results = complete));
    const block = (more: string) =>
      soapCall(`<t:Transaction xmlns:t="urn:t" env:mustUnderstand="true" ${more}/>`);
    expect(await faultOf(await post('/soap', block('')))).toEqual([500, 'env:MustUnderstand']);
    expect((await post('/soap', block('env:role="urn:proxy"'))).status).toBe(200);
  });

  test('another version of the envelope is a version mismatch, in SOAP 1.1 for its clients', async () => {
    expect(
      await faultOf(await post('/soap', '<Envelope xmlns="urn:other"><Body/></Envelope>')),
    ).toEqual([500, 'env:VersionMismatch']);
    const old = await post(
      '/soap',
      '<Envelope xmlns="http://schemas.xmlsoap.org/soap/envelope/"><Body/></Envelope>',
    );
    expect([old.headers.get('content-type'), await old.text()]).toEqual([
      'text/xml; charset=utf-8',
      expect.stringContaining('<faultcode>s:VersionMismatch</faultcode>'),
    ]);
  });
});

test('large byte strings are attachments, only for a client that asks', async () => {
  const text = '#\n'.repeat(2_500);
  const value = [
    new File([text], 'f'),
    new TextEncoder().encode(text),
    Uint8Array.of(97),
    { $bytes: 0 },
  ];
  results = [valueAt(0, value)];
  const read = async (Accept: string) => {
    const response = await ask(`/jobs/${id}/results?form=typed&partial=on`, {
      headers: { Accept },
    });
    return [response.headers.get('content-type'), await response.text()];
  };
  const line = ($file: unknown, $bytes: unknown) =>
    `${JSON.stringify(valueAt(0, [{ $file, name: 'f', type: '' }, { $bytes }, { $bytes: 'YQ==' }, { $map: [['$bytes', 0]] }]))}\n`;
  expect(await read(`${attachmentsType}, */*;q=0.5`)).toEqual([
    attachmentsType,
    `#5000\n${text}`.repeat(2) + line(0, 1),
  ]);
  expect(await read('*/*')).toEqual(['application/x-ndjson', line(btoa(text), btoa(text))]);
});

describe('results', () => {
  const fault = { code: 'job-ended', message: 'The code cannot be loaded.' };
  beforeAll(() => void Object.assign(net.job(id)!, { state: 'failed', reason: fault.message }));

  test('a job that fails before its first result gets an error status', async () => {
    results = [];
    const response = await ask(`/jobs/${id}/results`);
    expect([response.status, await response.json()]).toEqual([409, fault]);
  });

  test.each(['*/*', attachmentsType])(
    'a later failure adds an error line and aborts %s',
    async (Accept) => {
      results = complete.slice(0, 1);
      const response = await post('/jobs?form=typed', '{ "inputs": [1] }', { Accept });
      expect([response.status, response.headers.get('lull-job')]).toEqual([200, id]);
      let text = '';
      const reading = (async () => {
        for await (const chunk of response.body!) text += Buffer.from(chunk).toString();
      })();
      await expect(reading).rejects.toThrow('terminated');
      expect(text).toBe(`${JSON.stringify(complete[0])}\n${JSON.stringify(fault)}\n`);
    },
  );
});
