// Downloads from a mirror or a registry, within limits. Nothing of a visitor's request is sent on.
import type { IncomingMessage } from 'node:http';
import {
  ResumableDownload,
  StallError,
  type RequestOptions,
} from '../../web/data/http/resumable-download.ts';
import type { Refusal } from '../../web/data/packages/registry-protocol.ts';
import { sendThrough, isCompressed, toResponse } from './outbound-proxy.ts';

const redirectsMax = 20;
const brokenConnection = /^(?:ECONNRESET|EPIPE|ETIMEDOUT)$/;

export type ProxyFor = (url: URL) => URL | undefined;

/** Its message is shown to visitors, so it names neither an address nor a path. */
export class DownloadError extends Error {
  constructor(
    readonly code: Refusal['code'],
    message: string,
    /** See `PackageProblem`. */
    readonly isRetryable = false,
    /** Only the operator is told this. */
    readonly detail = '',
  ) {
    super(message);
  }
}

interface UpstreamOptions {
  readonly noun: 'mirror' | 'registry';
  readonly proxyFor: ProxyFor;
  /** No request goes to another origin, not even after a redirect. If absent, any is allowed. */
  readonly origins?: readonly string[];
  readonly headers?: Readonly<Record<string, string>>;
  /** The limit counts decompressed bytes. */
  readonly bytesMax: number;
  readonly stallMs: number;
  readonly signal: AbortSignal;
}

export class Upstream {
  constructor(private readonly options: UpstreamOptions) {}

  /** Names an address and its proxy, for the operator. */
  describe(url: string): string {
    const proxy = this.options.proxyFor(new URL(url));
    return proxy === undefined ? url : `${url} through the proxy ${proxy.host}`;
  }

  /** @throws DownloadError */
  async *chunks(url: URL): AsyncGenerator<Uint8Array> {
    const { noun, bytesMax, stallMs } = this.options;
    // A CDN may store files compressed, and send them so whatever the request accepts. Its ranges
    // then count compressed bytes, so such a download can only start over.
    let takesRanges = true;
    const download = new ResumableDownload(async ({ signal, headers }) => {
      const message = await this.open(url, { signal, headers: takesRanges ? headers : {} });
      takesRanges &&= !isCompressed(message);
      if (!takesRanges && message.statusCode === 206) throw new Error('a compressed range');
      return toResponse(message);
    }, stallMs);
    try {
      for await (const chunk of download.chunks(this.options.signal)) {
        if (download.doneBytes > bytesMax)
          throw new DownloadError(
            'too-large',
            `the ${noun} sent a file that is too large (over ${Math.ceil(bytesMax / 2 ** 20)} MiB)`,
          );
        yield chunk;
      }
    } catch (error) {
      if (error instanceof DownloadError) throw error;
      if (error instanceof StallError)
        throw new DownloadError('unreachable', `the ${noun} stopped responding`, true);
      const code = codeOf(error);
      throw new DownloadError(
        'unreachable',
        `the connection to the ${noun} failed (${code})`,
        download.doneBytes > 0 || brokenConnection.test(code),
      );
    }
  }

  /** A mirror on the local network may be out of the proxy's reach. */
  async open(url: URL, options: RequestOptions): Promise<IncomingMessage> {
    const { proxyFor } = this.options;
    return this.#get(url, options, proxyFor).catch((error: Error) => {
      if (proxyFor(url) === undefined) throw error;
      return this.#get(url, options, () => undefined).catch(() => Promise.reject(error));
    });
  }

  async #get(
    url: URL,
    options: RequestOptions,
    proxyFor: ProxyFor,
    redirects = 0,
  ): Promise<IncomingMessage> {
    const { noun, origins } = this.options;
    // Node would send an address's user and password as credentials.
    if (origins !== undefined && !origins.some((origin) => url.href.startsWith(`${origin}/`)))
      throw new DownloadError(
        'bad-registry',
        `the ${noun} points to an address that this site does not download from`,
        false,
        `It is at ${url.origin}.`,
      );
    const headers = {
      'User-Agent': 'lull',
      'Accept-Encoding': 'identity',
      ...this.options.headers,
      ...options.headers,
    };
    const response = await sendThrough(proxyFor(url), url, { ...options, headers });
    const status = response.statusCode!;
    if (status === 200 || status === 206) return response;
    response.destroy();
    const { location } = response.headers;
    if (status >= 300 && status < 400 && location !== undefined && redirects < redirectsMax)
      return this.#get(new URL(location, url), options, proxyFor, redirects + 1);
    const isRetryable = status >= 500 || status === 408 || status === 429;
    throw new DownloadError(
      status === 404 || status === 410 ? 'not-found' : isRetryable ? 'unreachable' : 'bad-registry',
      `the ${status === 407 ? 'proxy' : noun} answered with status ${status}`,
      isRetryable,
    );
  }
}

export const codeOf = (error: unknown): string =>
  (error as NodeJS.ErrnoException | undefined)?.code ?? 'unknown';
