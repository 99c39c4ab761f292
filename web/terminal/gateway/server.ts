// The gateway's HTTP: who may ask, what is wrong with a request, and results as they come. The routes are in routes.ts.
import { timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import express, { type Express, type Request, type Response } from 'express';
import { Readable } from 'node:stream';
import type { NodeNet } from '../../node/connect.ts';
import { badInput, LullError } from '../../sdk/errors.ts';
import { GivenFiles } from '../given-files.ts';
import type { Piece } from '../reading.ts';
import type { About } from './about.ts';
import { openApi } from './openapi.ts';
import type { Exchange, Route } from './route.ts';
import { routes } from './routes.ts';

interface Fault {
  readonly code: string;
  readonly message: string;
}

/** HTTP's word for each code; for all others it is 500. */
const statuses: Readonly<Record<string, number>> = {
  'bad-input': 400,
  unauthorised: 401,
  refused: 403,
  'not-found': 404,
  conflict: 409,
  'job-ended': 409,
  'too-large': 413,
  'not-built': 501,
  unreachable: 502,
  overloaded: 503,
  'too-late': 504,
  storage: 507,
};

/** Until then a failure is told by the status of the answer; who waits for its headers is not kept longer. */
const headersMsMax = 10_000;

interface Around {
  readonly net: () => Promise<NodeNet>;
  readonly about: About;
  readonly delayExit: Exchange['delayExit'];
  readonly token: string;
  readonly url: () => string;
}

export function gatewayServer({ token, url, ...context }: Around): Express {
  const app = express().disable('x-powered-by').disable('etag');
  app.get('/openapi.json', (_, response) => void response.json(openApi(url())));
  app.use((request, response, next) => {
    const fault = refusal(request, token);
    if (fault === undefined) next();
    else tell(response, fault);
  });
  for (const route of routes)
    app[route.method](route.path.replace('{id}', ':id'), (request, response) => {
      const address = url().replace('//', `//lull:${token}@`);
      answer(route, request, response, context, address).catch((error: unknown) => fail(response, error));
    });
  app.use((request, response) => {
    const others = routes.filter(({ path }) => new RegExp(`^${path.replace('{id}', '[^/]+')}$`).test(request.path));
    const there = others.map(({ method }) => method.toUpperCase()).join(' and ');
    tell(
      response,
      new LullError(
        'not-found',
        `There is no ${request.method} ${request.path}: ${there === '' ? '/openapi.json lists what there is' : `there is ${there}`}.`,
      ),
    );
  });
  return app;
}

/** Pages have the SDK, and the person's consent for it; here a page of any site would act as a program of this machine. */
function refusal({ headers }: Request, token: string): Fault | undefined {
  const from = headers['sec-fetch-site'];
  if (headers.origin !== undefined || (from !== undefined && from !== 'none'))
    return new LullError('refused', "Pages cannot use the gateway: they import the site's /sdk.js.");
  const [, scheme = '', given = ''] = /^(\w+) +(\S+)$/.exec(headers.authorization ?? '') ?? [];
  const said =
    scheme.toLowerCase() === 'basic'
      ? Buffer.from(given, 'base64')
          .toString()
          .replace(/^[^:]*:/, '')
      : given;
  const [wanted, got] = [Buffer.from(token), Buffer.from(said)];
  if (wanted.length === got.length && timingSafeEqual(wanted, got)) return undefined;
  return {
    code: 'unauthorised',
    message: 'The token is missing or wrong: the gateway wrote it, with its address, into the file that it named when it started.',
  };
}

async function answer(
  route: Route,
  request: Request,
  response: Response,
  around: Omit<Around, 'token' | 'url'>,
  address: string,
): Promise<void> {
  const query = checkedQuery(route, request.query);
  const gone = new AbortController();
  response.on('close', () => gone.abort());
  const net = await around.net();
  const id = request.params['id'] ?? '';
  const type = request.headers['content-type'];
  const files = new GivenFiles();
  try {
    const value = await route.answer({
      net,
      about: around.about,
      delayExit: around.delayExit,
      id,
      job: async () => net.job(id) ?? net.find(id),
      query,
      body: () =>
        new globalThis.Response(Readable.toWeb(request) as ReadableStream, { headers: type === undefined ? {} : { 'Content-Type': type } }),
      upload: () => files.spool(request),
      type,
      address,
      signal: gone.signal,
      header: (name, content) => void response.setHeader(name, content),
      write: (as, text, status = 200) => void response.status(status).type(as).send(text),
      stream: (as, pieces) => send(as, pieces, response, gone.signal),
    });
    if (value !== undefined) response.status(route.status ?? 200).json(value);
  } finally {
    await files.close();
  }
}

function checkedQuery({ query: known = {} }: Route, given: Request['query']): Readonly<Record<string, string>> {
  for (const [name, value] of Object.entries(given)) {
    const schema = Object.hasOwn(known, name) ? known[name] : undefined;
    const names = Object.keys(known);
    if (schema === undefined)
      throw badInput(
        `There is no "${name.slice(0, 40)}" here: after "?" ${names.length === 0 ? 'comes nothing' : `come ${new Intl.ListFormat('en-GB').format(names)}`}.`,
      );
    const values = schema['enum'] as readonly string[] | undefined;
    if (typeof value !== 'string' || values?.includes(value) === false)
      throw badInput(`${name} is ${values === undefined ? 'one text' : `one of ${values.join(', ')}`}.`);
  }
  return given as Readonly<Record<string, string>>;
}

/** Writes as fast as the client reads, until the end or until the client has gone. */
async function send(type: string, pieces: AsyncIterable<Piece>, response: Response, gone: AbortSignal): Promise<void> {
  response.setHeader('Content-Type', type);
  const waited = setTimeout(() => response.flushHeaders(), headersMsMax);
  try {
    for await (const piece of pieces) {
      if (gone.aborted) return;
      if (!response.write(piece)) await once(response, 'drain', { signal: gone }).catch(() => undefined);
    }
    response.end();
  } finally {
    clearTimeout(waited);
  }
}

function fail(response: Response, error: unknown): void {
  const fault = error instanceof LullError ? error : { code: 'internal', message: error instanceof Error ? error.message : String(error) };
  if (!response.headersSent) return tell(response, fault);
  // Part of the results is on its way. What follows says why there are no more, and that the answer is cut off says it to any HTTP client.
  const lastLine = response.getHeader('content-type') === 'application/x-ndjson' ? `${JSON.stringify(wordsOf(fault))}\n` : '';
  // Destroying it at once would discard the results that are still buffered.
  response.write(lastLine, () => response.destroy());
}

function tell(response: Response, fault: Fault): void {
  if (fault.code === 'unauthorised') response.setHeader('WWW-Authenticate', ['Basic realm="lull"', 'Bearer realm="lull"']);
  response.removeHeader('Content-Length');
  response
    .status(statuses[fault.code] ?? 500)
    .type('application/json')
    .send(`${JSON.stringify(wordsOf(fault))}\n`);
}

const wordsOf = ({ code, message }: Fault) => ({ code, message });
