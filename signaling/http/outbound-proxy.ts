// Routes outgoing requests by HTTPS_PROXY, HTTP_PROXY and NO_PROXY, which Node 20 ignores.
import type { Agent, IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import { BlockList, isIPv4 } from 'node:net';
import { pipeline, type Transform } from 'node:stream';
import { createBrotliDecompress, createUnzip } from 'node:zlib';

type Environment = Readonly<Record<string, string | undefined>>;

/** Without the brackets of an IPv6 address. */
export const hostOf = ({ hostname }: URL): string => hostname.replaceAll(/[[\]]/g, '');

/** Undefined for a direct connection. Other kinds of proxy than http and https are ignored. */
export function proxyFor(url: URL, env: Environment): URL | undefined {
  const setting = (name: string) => env[name] || env[name.toUpperCase()] || '';
  const exemptions = setting('no_proxy')
    .toLowerCase()
    .match(/[^\s,]+/g);
  if (exemptions?.some((entry) => exempts(entry, url))) return undefined;
  const value = setting(url.protocol === 'https:' ? 'https_proxy' : 'http_proxy');
  const proxy = value.includes('://') ? value : `http://${value}`;
  return /^https?:/i.test(proxy) && URL.canParse(proxy) ? new URL(proxy) : undefined;
}

/** An entry is `*`, an IPv4 subnet, or a host with its subdomains and an optional port. */
function exempts(entry: string, url: URL): boolean {
  const [network = '', bits = ''] = entry.split('/');
  if (isIPv4(network) && /^\d+$/.test(bits) && Number(bits) <= 32) {
    const subnet = new BlockList();
    subnet.addSubnet(network, Number(bits));
    return subnet.check(url.hostname);
  }
  const port = url.port || (url.protocol === 'https:' ? 443 : 80);
  const suffix = entry.replace(/^\*?\.?/, '.');
  const spellings = [hostOf(url), url.hostname, `${url.hostname}:${port}`];
  return entry === '*' || spellings.some((host) => `.${host}`.endsWith(suffix));
}

/** Connects by CONNECT, as TLS and WebSockets require. */
export async function tunnelAgent(proxy: URL, signal?: AbortSignal): Promise<Agent> {
  const { HttpsProxyAgent } = await import('https-proxy-agent');
  return new HttpsProxyAgent(proxy, { signal });
}

/** A request on a connection of its own, by default a GET. It follows no redirects. */
export async function sendThrough(
  proxy: URL | undefined,
  url: URL,
  options: RequestOptions & { readonly signal: AbortSignal },
  body?: string,
): Promise<IncomingMessage> {
  const { request } = await (url.protocol === 'https:'
    ? import('node:https')
    : import('node:http'));
  const route = proxy ? await proxyOptions(proxy, url, options.signal) : { agent: false };
  return new Promise((resolve, reject) =>
    request(url, { ...options, ...route }, resolve)
      .on('error', reject)
      .end(body),
  );
}

const decoders = new Map<string | undefined, () => Transform>([
  ['gzip', createUnzip],
  ['x-gzip', createUnzip],
  ['deflate', createUnzip],
  ['br', createBrotliDecompress],
]);

const decoderOf = ({ headers }: IncomingMessage) =>
  decoders.get(headers['content-encoding']?.toLowerCase());

export const isCompressed = (message: IncomingMessage): boolean => decoderOf(message) !== undefined;

/** As `fetch` would return it: the body is read on demand, and decompressed. */
export function toResponse(message: IncomingMessage): Response {
  const decoder = decoderOf(message)?.();
  // Errors reach the reader through the decoder.
  const source = decoder ? pipeline(message, decoder, () => undefined) : message;
  const chunks: AsyncIterator<Uint8Array> = source[Symbol.asyncIterator]();
  // `Readable.toWeb` may throw an uncaught error when its stream is cancelled.
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const next = await chunks.next();
      if (next.done) controller.close();
      else controller.enqueue(next.value);
    },
    cancel: () => void message.destroy(),
  });
  const status = message.statusCode!;
  return new Response([204, 205, 304].includes(status) ? null : body, {
    status,
    headers: Object.entries(message.headers).map(([name, value]) => [name, String(value)]),
  });
}

/** The agent needs the signal too, because a request cannot abort before it has a socket. */
async function proxyOptions(proxy: URL, url: URL, signal: AbortSignal): Promise<RequestOptions> {
  if (url.protocol === 'http:') {
    // Many proxies allow CONNECT only to port 443.
    const { HttpProxyAgent } = await import('http-proxy-agent');
    return { agent: new HttpProxyAgent(proxy, { signal }) };
  }
  const { checkServerIdentity } = await import('node:tls');
  return {
    agent: await tunnelAgent(proxy, signal),
    // For an IP address, the agent would check the certificate against the proxy's name.
    checkServerIdentity: (_, certificate) => checkServerIdentity(hostOf(url), certificate),
  };
}
