// Handles HTTP requests: the site, its settings, health and metrics. Apart from the operator's API,
// only GET and HEAD are allowed.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { promisify } from 'node:util';
import { brotliCompress, constants } from 'node:zlib';
import { lockFileName, packagesPath } from '../../web/data/values/python/pyodide-lock-file.ts';
import { registryPath } from '../../web/data/packages/registry-protocol.ts';
import { privateSiteMessage } from '../../web/lib/identity/invite-link.ts';
import {
  embedHeaders,
  fileHeaders,
  pageHeaders,
  sandboxHeaders,
  scriptHeaders,
  sharedHeaders,
} from './security-headers.ts';
import type { OperatorApi } from '../operator/operator-api.ts';
import { selectBytes } from './byte-range.ts';
import type { NpmPackage } from './npm-package.ts';
import { currentPackagePath, wheelVersionIn } from './package-paths.ts';
import { wheelsPath, type PlatformWheels } from './platform-wheels.ts';
import type { PythonPackageServer } from './python-package-server.ts';
import type { BuiltSite, SiteFile } from './site-files.ts';
import { withVersion } from './wheel.ts';

export interface RequestHandlerContext {
  readonly site: BuiltSite;
  /** False for an outsider's request to a private site. */
  readonly admits: (request: IncomingMessage) => boolean;
  /** The content of /config.json. */
  readonly config: () => Promise<unknown>;
  /** The content of /turn.json: new credentials for each request, or null. */
  readonly turn: () => unknown;
  /** If absent, the site accepts no reports and denies nothing. */
  readonly operator?: Pick<OperatorApi, 'lists' | 'handle'> | undefined;
  /** Python packages in addition to those built into the site. */
  readonly packages?: PythonPackageServer | undefined;
  /** Answers every request under `registryPath`. */
  readonly registries: (path: string, request: IncomingMessage, response: ServerResponse) => void;
  /** Of the npm package and the Python wheel. */
  readonly packageVersion: string;
  readonly npmPackage?: NpmPackage | undefined;
  readonly wheels: PlatformWheels;
  /** The content of /clock.json. `clientTime` is the time by the client's clock. */
  readonly clock: (request: IncomingMessage, clientTime: number) => unknown;
  readonly allowedFeatures?: readonly string[] | undefined;
  /** The content of /lull.crt. */
  readonly authority?: string | undefined;
  readonly health: (request: IncomingMessage) => { readonly status: string };
  readonly metricsText: () => string;
  readonly onResponse: (status: number) => void;
}

const compress = promisify(brotliCompress);
const compressible = /^(?:text|application\/(?:javascript|typescript|json|xml|wasm)|image\/svg)/;
const compressBytesMin = 1_024;

export class RequestHandler {
  /** Each file is compressed once, when it is first requested. */
  readonly #compressed = new Map<SiteFile, Promise<Buffer>>();

  constructor(private readonly context: RequestHandlerContext) {}

  /** Never throws and never rejects. */
  handle(request: IncomingMessage, response: ServerResponse): void {
    response.on('finish', () => this.context.onResponse(response.statusCode));
    response.on('error', () => response.destroy());
    const path = (request.url ?? '/').split(/[?#]/, 1)[0] ?? '/';
    const isAdmitted = this.context.admits(request);
    if (!isAdmitted && isForMembers(path, request))
      return this.#sendText(request, response, 403, `${privateSiteMessage}\n`, 'text/plain', {
        Connection: 'close',
      });
    const { operator } = this.context;
    const operatorResponse = operator?.handle(path, request);
    if (operatorResponse !== undefined) {
      operatorResponse.then(
        ({ status, text = '' }) =>
          this.#sendText(
            request,
            response,
            status,
            text,
            'text/plain; charset=utf-8',
            status === 403 || status === 413 ? { Connection: 'close' } : {},
          ),
        () => response.destroy(),
      );
      return;
    }
    // No other request bodies are read. If one is sent, respond immediately and close the
    // connection.
    if (
      request.headers['content-length'] !== undefined ||
      request.headers['transfer-encoding'] !== undefined
    ) {
      response.setHeader('Connection', 'close');
    }
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      return this.#sendText(
        request,
        response,
        405,
        'Only GET and HEAD are allowed.\n',
        'text/plain; charset=utf-8',
        {
          Allow: 'GET, HEAD',
        },
      );
    }
    switch (path) {
      case '/deny-list.json':
      case '/access-list.json':
      case '/code-policy.json':
        void (operator?.lists.get(path)?.text() ?? Promise.resolve('null')).then((list) =>
          this.#sendText(request, response, 200, `${list}\n`, 'application/json; charset=utf-8'),
        );
        return;
      case '/config.json':
        void this.context.config().then((config) => this.#sendJson(request, response, config));
        return;
      case '/clock.json':
        return this.#sendJson(
          request,
          response,
          this.context.clock(
            request,
            Number.parseInt(/[?&]here=(\d{1,16})\b/.exec(request.url ?? '')?.[1] ?? '', 10),
          ),
        );
      case '/turn.json':
        return this.#sendJson(request, response, this.context.turn());
      case '/lull.crt':
        if (this.context.authority === undefined) break;
        return this.#sendText(
          request,
          response,
          200,
          this.context.authority,
          'application/x-x509-ca-cert',
        );
      case '/health': {
        const health = this.context.health(request);
        return this.#sendJson(request, response, isAdmitted ? health : { status: health.status });
      }
      case '/metrics':
        return this.#sendText(
          request,
          response,
          200,
          this.context.metricsText(),
          'text/plain; version=0.0.4; charset=utf-8',
        );
    }
    if (path.startsWith(registryPath)) return this.context.registries(path, request, response);
    if (
      path.startsWith(packagesPath) &&
      this.context.packages?.handle(path, request, response) === true
    )
      return;
    const packagePath = currentPackagePath(path, this.context.packageVersion);
    // The manual and the command that upgrades a client cannot know this build's address.
    if (packagePath !== undefined && packagePath !== path)
      return this.#sendCurrentPackage(request, response, path, packagePath);
    if (packagePath?.endsWith('.tgz'))
      return void this.#sendNpmPackage(request, response, path).catch(() => response.destroy());
    this.#sendSiteFile(request, response, path).catch(() => response.destroy());
  }

  async #sendSiteFile(
    request: IncomingMessage,
    response: ServerResponse,
    path: string,
  ): Promise<void> {
    const found = path.startsWith(wheelsPath)
      ? { path, file: await this.context.wheels.get(path.slice(wheelsPath.length)) }
      : this.#find(path);
    if (found?.file === undefined)
      return this.#sendText(request, response, 404, 'Not found.\n', 'text/plain; charset=utf-8');
    return this.#sendFile(request, response, found.path, found.file);
  }

  /**
   * The file with exactly this path. Any path without an extension gets the page, whose own router
   * handles it.
   */
  #find(path: string): { path: string; file: SiteFile } | undefined {
    const exact = this.context.site.files.get(path === embedPath ? '/embed.html' : path);
    if (exact !== undefined) return { path, file: exact };
    const index = this.context.site.files.get('/index.html');
    if (
      index === undefined ||
      !path.startsWith('/') ||
      /[.\\%]|^\/(?:assets|peerjs|directory)(?:\/|$)/.test(path)
    )
      return undefined;
    return { path: '/index.html', file: index };
  }

  /** pip upgrades only to another version, whereas uv insists on the one in the address. */
  #sendCurrentPackage(
    request: IncomingMessage,
    response: ServerResponse,
    path: string,
    currentPath: string,
  ): void {
    const [version, wheel] = [wheelVersionIn(path), this.context.site.files.get(currentPath)];
    if (
      version === undefined ||
      wheel === undefined ||
      !request.headers['user-agent']?.startsWith('uv/')
    )
      return this.#sendText(request, response, 302, '', 'text/plain', { Location: currentPath });
    const renamed = withVersion(wheel.bytes, version);
    this.#sendText(request, response, 200, renamed, 'application/octet-stream');
  }

  async #sendNpmPackage(
    request: IncomingMessage,
    response: ServerResponse,
    path: string,
  ): Promise<void> {
    const file = await this.context.npmPackage?.();
    if (file !== undefined) return this.#sendFile(request, response, path, file);
    // npm prints this field. After a 5xx status, it would first retry for a minute.
    const error =
      this.context.npmPackage === undefined
        ? "This site has no npm package, because it runs from a Python wheel. Get one from Lull's releases."
        : 'This site cannot serve its npm package. Ask its operator to restart it.';
    this.#sendText(request, response, 404, JSON.stringify({ error }), 'application/json');
  }

  async #sendFile(
    request: IncomingMessage,
    response: ServerResponse,
    path: string,
    file: SiteFile,
  ): Promise<void> {
    const headers: Record<string, string> = {
      ...headersOf(path, file, request, this.context.allowedFeatures),
      'Cache-Control': file.immutable ? 'public, max-age=31536000, immutable' : 'no-cache',
      ETag: file.etag,
      Vary: 'Accept-Encoding',
    };
    if (isCachedByClient(request, file)) {
      response.writeHead(304, headers).end();
      return;
    }
    headers['Content-Type'] = file.type;
    const send = (status: number, more: Readonly<Record<string, string>>, body: Buffer) =>
      void response
        .writeHead(status, { ...headers, ...more })
        .end(request.method === 'HEAD' ? undefined : body);
    // Brotli gets no ranges. A client resumes without it, after the bytes that it has decoded.
    if (
      file.bytes.length >= compressBytesMin &&
      compressible.test(file.type) &&
      /\bbr\b/.test(String(request.headers['accept-encoding'] ?? ''))
    ) {
      const body = file.brotli ?? (await this.#brotli(file));
      return send(200, { 'Content-Encoding': 'br', 'Content-Length': String(body.length) }, body);
    }
    const range = selectBytes(request, file.bytes.length, file.etag);
    send(range.status, range.headers, file.bytes.subarray(range.start, range.end));
  }

  #brotli(file: SiteFile): Promise<Buffer> {
    let compressed = this.#compressed.get(file);
    if (compressed === undefined) {
      compressed = compress(file.bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 6 } });
      this.#compressed.set(file, compressed);
    }
    return compressed;
  }

  #sendJson(request: IncomingMessage, response: ServerResponse, value: unknown): void {
    this.#sendText(
      request,
      response,
      200,
      `${JSON.stringify(value)}\n`,
      'application/json; charset=utf-8',
    );
  }

  #sendText(
    request: IncomingMessage,
    response: ServerResponse,
    status: number,
    text: string | Uint8Array,
    type: string,
    extraHeaders: Record<string, string> = {},
  ): void {
    const headers = {
      ...fileHeaders(),
      'Cache-Control': 'no-store',
      'Content-Type': type,
      'Content-Length': String(Buffer.byteLength(text)),
      ...extraHeaders,
    };
    response.writeHead(status, headers).end(request.method === 'HEAD' ? undefined : text);
  }
}

/** What tells of the site's use, or makes it download, store or relay something. */
const isForMembers = (path: string, { method }: IncomingMessage): boolean =>
  path === '/metrics' ||
  path === '/turn.json' ||
  path.startsWith(registryPath) ||
  (path === '/reports' && method === 'POST') ||
  (path.startsWith(packagesPath) && path !== packagesPath + lockFileName);

/** The comparison is weak (RFC 9110, 13.1.2): a proxy that compresses a file marks its tag `W/`. */
const isCachedByClient = ({ headers }: IncomingMessage, { etag }: SiteFile): boolean =>
  (headers['if-none-match'] ?? '')
    .split(',')
    .some((tag) => tag.trim().replace(/^W\//, '') === etag);

/** The page that other sites embed. This is the only path that may be framed. */
const embedPath = '/embed';
const crossOriginPaths = new Set(['/sdk.js', '/sdk.d.ts', '/progress.js']);

function headersOf(
  path: string,
  file: SiteFile,
  { url, headers: { host } }: IncomingMessage,
  allowedFeatures?: readonly string[],
): Record<string, string> {
  if (path === '/sandbox.html') return sandboxHeaders(file.bytes.toString(), url);
  if (path === embedPath) return embedHeaders(host);
  if (crossOriginPaths.has(path) || path.startsWith('/samples/')) return sharedHeaders();
  if (path.endsWith('.html')) return pageHeaders(host, allowedFeatures);
  if (file.type.startsWith('text/javascript')) return scriptHeaders(host);
  return fileHeaders();
}
