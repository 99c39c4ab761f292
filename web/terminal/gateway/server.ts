// The gateway's HTTP: who may ask, what is wrong with a request, and results as they come. What can be asked is in routes.ts.
import { timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import express, { type Express, type Request, type Response } from 'express';
import { json } from 'node:stream/consumers';
import type { Connection } from '../connection.ts';
import { SiteError } from '../site-error.ts';
import type { About } from './about.ts';
import type { Bodies } from './bodies.ts';
import type { GatewayCalls, Read } from './in-page.ts';
import { openApi } from './openapi.ts';
import { forms, routes, type Route } from './routes.ts';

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
  readonly call: Connection<GatewayCalls>['call'];
  readonly bodies: Bodies;
  readonly about: About;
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
      new SiteError(
        'not-found',
        `There is no ${request.method} ${request.path}: ${there === '' ? '/openapi.json lists what there is' : `there is ${there}`}.`,
      ),
    );
  });
  return app;
}

/** Pages have the SDK, and the person's consent for it; here a page of any site would act as a program of this machine. */
function refusal({ headers }: Request, token: string): SiteError | undefined {
  const from = headers['sec-fetch-site'];
  if (headers.origin !== undefined || (from !== undefined && from !== 'none'))
    return new SiteError('refused', "Pages cannot use the gateway: they import the site's /sdk.js.");
  const [, scheme = '', given = ''] = /^(\w+) +(\S+)$/.exec(headers.authorization ?? '') ?? [];
  const said =
    scheme.toLowerCase() === 'basic'
      ? Buffer.from(given, 'base64')
          .toString()
          .replace(/^[^:]*:/, '')
      : given;
  const [wanted, got] = [Buffer.from(token), Buffer.from(said)];
  if (wanted.length === got.length && timingSafeEqual(wanted, got)) return undefined;
  return new SiteError(
    'unauthorised',
    'The token is missing or wrong: the gateway wrote it, with its address, into the file that it named when it started.',
  );
}

async function answer(
  route: Route,
  request: Request,
  response: Response,
  { call, bodies, about }: Omit<Around, 'token' | 'url'>,
  address: string,
): Promise<void> {
  const query = checkedQuery(route, request.query);
  const value = await route.answer({
    call,
    about,
    id: request.params['id'] ?? '',
    query,
    body: () => bodies.offer(request),
    json: async () => {
      if (
        request.headers['content-length'] === '0' ||
        (request.headers['content-length'] ?? request.headers['transfer-encoding']) === undefined
      )
        return undefined;
      return json(request).catch(() => {
        throw new SiteError('bad-input', 'What was sent is no JSON.');
      });
    },
    type: request.headers['content-type'],
    address,
    header: (name, content) => void response.setHeader(name, asciiJson(content)),
    nameJob: (job) => nameJob(response, job),
    write: (as, text, status = 200) => void response.status(status).type(as).send(text),
    pass: (ask) => ask(bodies.take(response)),
    stream: (job) => stream(job, query, response, call),
    lines: (next) => send(forms.typed, response, next),
  });
  if (value !== undefined) response.status(route.status ?? 200).json(value);
}

/** Header values must be ASCII. */
const asciiJson = (value: unknown) =>
  JSON.stringify(value).replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

function checkedQuery({ query: known = {} }: Route, given: Request['query']): Readonly<Record<string, string>> {
  for (const [name, value] of Object.entries(given)) {
    const schema = Object.hasOwn(known, name) ? known[name] : undefined;
    const names = Object.keys(known);
    if (schema === undefined)
      throw new SiteError(
        'bad-input',
        `There is no "${name.slice(0, 40)}" here: after "?" ${names.length === 0 ? 'comes nothing' : `come ${new Intl.ListFormat('en-GB').format(names)}`}.`,
      );
    const values = schema['enum'] as readonly string[] | undefined;
    if (typeof value !== 'string' || values?.includes(value) === false)
      throw new SiteError('bad-input', `${name} is ${values === undefined ? 'one text' : `one of ${values.join(', ')}`}.`);
  }
  return given as Readonly<Record<string, string>>;
}

async function stream(job: string, query: Readonly<Record<string, string>>, response: Response, call: Around['call']): Promise<void> {
  const form = (query['form'] ?? 'full') as keyof typeof forms;
  const reading = await call('read', job, form, query['order'] === 'completed', query['formulaGuard'] !== 'off');
  response.on('close', () => void call('endReading', reading).catch(() => undefined));
  nameJob(response, job);
  await send(forms[form], response, () => call('next', reading));
}

function nameJob(response: Response, job: string): void {
  response.set({ 'Lull-Job': job, 'Lull-Logs': `/jobs/${job}/logs` });
}

/** Writes as fast as it is taken, until it is over or nobody listens any more. */
async function send(type: string, response: Response, next: () => Promise<Read>): Promise<void> {
  const gone = new AbortController();
  response.on('close', () => gone.abort());
  response.setHeader('Content-Type', type);
  const waited = setTimeout(() => response.flushHeaders(), headersMsMax);
  try {
    for (let isOver = false; !isOver && !gone.signal.aborted;) {
      const { pieces, over, fault } = await next();
      isOver = over;
      for (const piece of pieces) {
        const taken = response.write(typeof piece === 'string' ? piece : Buffer.from(piece.base64, 'base64'));
        if (!taken) await once(response, 'drain', { signal: gone.signal }).catch(() => undefined);
      }
      if (fault !== undefined) throw new SiteError(fault.code, fault.message);
    }
    response.end();
  } finally {
    clearTimeout(waited);
  }
}

function fail(response: Response, error: unknown): void {
  const fault = error instanceof SiteError ? error : new SiteError('internal', error instanceof Error ? error.message : String(error));
  if (!response.headersSent) return tell(response, fault);
  // Part of the results is on its way. What follows says why there are no more, and that the answer is cut off says it to any HTTP client.
  const lastLine = response.getHeader('content-type') === 'application/x-ndjson' ? `${JSON.stringify(wordsOf(fault))}\n` : '';
  // Destroying it at once would discard the results that are still buffered.
  response.write(lastLine, () => response.destroy());
}

function tell(response: Response, fault: SiteError): void {
  response.removeHeader('Content-Length');
  response
    .status(statuses[fault.code] ?? 500)
    .type('application/json')
    .send(`${JSON.stringify(wordsOf(fault))}\n`);
}

const wordsOf = ({ code, message }: SiteError) => ({ code, message });
