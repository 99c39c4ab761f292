// The gateway's HTTP server: authentication, query validation, error responses and streaming. The
// routes are in routes.ts.
import { timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import express, { type Express, type Request, type Response } from 'express';
import { Readable } from 'node:stream';
import type { NodeNet } from '../../client/node/connect.ts';
import { pipUpgradeCommand, version } from '../../client/node/version.ts';
import { badInput, LullError, messageOf } from '../../client/sdk/errors.ts';
import { toTypedJson } from '../../data/text/json/typed-json.ts';
import { InputFiles } from '../input/input-files.ts';
import { attachmentsType } from '../output/attachments.ts';
import { toJsonLine, type ResultChunk } from '../output/formatted-result-stream.ts';
import { AttachedJobs } from './attached-jobs.ts';
import type { GatewayInfo } from './gateway-info.ts';
import { openApi } from './openapi.ts';
import type { RequestContext, GatewayRoute } from './route.ts';
import { routes } from './routes.ts';
import { RunningUploads } from './running-uploads.ts';
import { unknownNameMessage } from '../../lib/unknown-names.ts';

interface Fault {
  readonly code: string;
  readonly message: string;
}

/** The HTTP status for each error code. Default: 500. */
const statuses: Readonly<Record<string, number>> = {
  'bad-input': 400,
  unauthorised: 401,
  refused: 403,
  'not-found': 404,
  conflict: 409,
  'job-ended': 409,
  'too-large': 413,
  'item-failed': 422,
  'not-built': 501,
  unreachable: 502,
  overloaded: 503,
  'too-late': 504,
  storage: 507,
};

/**
 * Headers are held back this long, so that an early failure can set the status without keeping a
 * client waiting.
 */
const headersMsMax = 10_000;

interface GatewayServerDeps {
  readonly net: () => Promise<NodeNet>;
  readonly about: GatewayInfo;
  readonly delayExit: RequestContext['delayExit'];
  /** Resolves when a client that has `ms` to attach counts as gone. */
  readonly gracePeriod: (ms: number) => Promise<unknown>;
  readonly token: string;
  readonly url: () => string;
}

export function gatewayServer({ token, url, ...deps }: GatewayServerDeps): Express {
  const context = {
    ...deps,
    uploads: new RunningUploads(),
    attachedJobs: new AttachedJobs(deps.gracePeriod),
  };
  const app = express().disable('x-powered-by').disable('etag');
  app.get('/openapi.json', (_, response) => void response.json(openApi(url())));
  app.use((request, response, next) => {
    const fault = authenticate(request, token);
    if (fault === undefined) next();
    else sendError(response, fault);
  });
  for (const route of routes)
    app[route.method](route.path.replace('{id}', ':id'), (request, response) => {
      const address = url().replace('//', `//lull:${token}@`);
      handleRequest(route, request, response, context, address).catch((error: unknown) =>
        fail(response, error),
      );
    });
  app.use((request, response) => {
    const others = routes.filter(({ path }) =>
      new RegExp(`^${path.replace('{id}', '[^/]+')}$`).test(request.path),
    );
    const allowedMethods = others.map(({ method }) => method.toUpperCase()).join(' and ');
    const remedy = allowedMethods === '' ? 'see /openapi.json' : `use ${allowedMethods}`;
    const message = `No route for ${request.method} ${request.path}: ${remedy}.`;
    sendError(response, { code: 'not-found', message });
  });
  return app;
}

/**
 * Rejects browser requests, even with the token. Pages must use the SDK, which needs the user's
 * consent; here any site could act as a local program.
 */
function authenticate({ headers }: Request, token: string): Fault | undefined {
  const from = headers['sec-fetch-site'];
  if (headers.origin !== undefined || (from !== undefined && from !== 'none'))
    return new LullError(
      'refused',
      "Web pages cannot use the gateway. Import the site's /sdk.js instead.",
    );
  const [, scheme = '', raw = ''] = /^(\w+) +(\S+)$/.exec(headers.authorization ?? '') ?? [];
  const presented =
    scheme.toLowerCase() === 'basic'
      ? Buffer.from(raw, 'base64')
          .toString()
          .replace(/^[^:]*:/, '')
      : raw;
  const [expected, actual] = [Buffer.from(token), Buffer.from(presented)];
  if (expected.length === actual.length && timingSafeEqual(expected, actual)) return undefined;
  return {
    code: 'unauthorised',
    message:
      'The token is missing or invalid. It is in the file whose path the gateway printed at startup.',
  };
}

async function handleRequest(
  route: GatewayRoute,
  request: Request,
  response: Response,
  deps: Omit<GatewayServerDeps, 'token' | 'url'> & Pick<RequestContext, 'uploads' | 'attachedJobs'>,
  address: string,
): Promise<void> {
  const query = checkedQuery(route, request.query);
  const disconnected = new AbortController();
  response.on('close', () => disconnected.abort());
  const net = await deps.net();
  refuseUncheckedClient(request, net.site);
  const id = request.params['id'] ?? '';
  const type = request.headers['content-type'];
  const write: RequestContext['write'] = (as, text, status = 200) =>
    void response.status(status).type(as).send(text);
  const files = new InputFiles();
  try {
    const value = await route.handle({
      ...deps,
      net,
      id,
      job: async () => net.job(id) ?? net.find(id),
      query,
      body: () =>
        new globalThis.Response(Readable.toWeb(request) as ReadableStream, {
          headers: type === undefined ? {} : { 'Content-Type': type },
        }),
      upload: () => files.spool(request),
      type,
      accepts: (...types) => request.accepts(types),
      address,
      signal: disconnected.signal,
      acknowledgeWhenSent: (job) =>
        response.once('finish', () => {
          if (!request.socket.errored && !disconnected.signal.aborted)
            job.acknowledge().catch(() => undefined);
        }),
      header: (name, content) => void response.setHeader(name, content),
      write,
      stream: (as, chunks) => streamResponse(as, chunks, response, disconnected.signal),
    });
    if (response.headersSent || disconnected.signal.aborted) return;
    const line = await toJsonLine(value, query['form'] === 'typed' ? toTypedJson : undefined);
    write('application/json', line, route.status);
  } finally {
    await files.close();
  }
}

/**
 * The Python client compares its version with the one in GET /. Up to 0.6.0 it did not, and sent
 * these headers.
 */
function refuseUncheckedClient({ headers }: Request, site: string): void {
  if (headers.accept === `${attachmentsType}, */*;q=0.5` && headers['user-agent'] === undefined)
    throw new LullError(
      'refused',
      `The gateway is Lull ${version}, but this client is Lull 0.6.0 or earlier. Upgrade it:\n  ${pipUpgradeCommand(site)}\nIf you use a copy of lull.py, replace it with ${site}/lull.py.`,
    );
}

function checkedQuery(
  { query: parameters = {} }: GatewayRoute,
  raw: Request['query'],
): Readonly<Record<string, string>> {
  for (const [name, value] of Object.entries(raw)) {
    const schema = Object.hasOwn(parameters, name) ? parameters[name] : undefined;
    if (schema === undefined)
      throw badInput(unknownNameMessage(name, Object.keys(parameters), 'query parameter'));
    const values = schema['enum'] as readonly string[] | undefined;
    if (typeof value !== 'string' || values?.includes(value) === false)
      throw badInput(
        `${name} must be ${values === undefined ? 'a single string' : `one of ${values.join(', ')}`}.`,
      );
  }
  return raw as Readonly<Record<string, string>>;
}

/** Writes with backpressure, until the end or until the client disconnects. */
async function streamResponse(
  type: string,
  chunks: AsyncIterable<ResultChunk>,
  response: Response,
  disconnected: AbortSignal,
): Promise<void> {
  response.setHeader('Content-Type', type);
  const headersTimer = setTimeout(() => response.flushHeaders(), headersMsMax);
  try {
    for await (const chunk of chunks) {
      if (disconnected.aborted) return;
      if (!response.write(chunk))
        await once(response, 'drain', { signal: disconnected }).catch(() => undefined);
    }
    response.end();
  } finally {
    clearTimeout(headersTimer);
  }
}

function faultOf(error: unknown): Fault {
  if (error instanceof LullError) return error;
  // Failed items are reported as by `job.values()`.
  return {
    code: error instanceof AggregateError ? 'item-failed' : 'internal',
    message: messageOf(error),
  };
}

function fail(response: Response, error: unknown): void {
  const fault = faultOf(error);
  if (!response.headersSent) return sendError(response, fault);
  // Some results are already sent. A last line gives the reason, and the aborted response signals
  // failure to any HTTP client.
  const type = String(response.getHeader('content-type'));
  const lastLine = ['application/x-ndjson', attachmentsType].includes(type) ? lineOf(fault) : '';
  // Destroying the response immediately would discard the results that are still buffered.
  response.write(lastLine, () => response.destroy());
}

function sendError(response: Response, fault: Fault): void {
  if (fault.code === 'unauthorised')
    response.setHeader('WWW-Authenticate', ['Basic realm="lull"', 'Bearer realm="lull"']);
  response.removeHeader('Content-Length');
  response
    .status(statuses[fault.code] ?? 500)
    .type('application/json')
    .send(lineOf(fault));
}

const lineOf = ({ code, message }: Fault) => `${JSON.stringify({ code, message })}\n`;
