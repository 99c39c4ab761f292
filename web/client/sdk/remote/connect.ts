// Implements connect(): loads a site's /embed page in a hidden frame and opens a MessagePort to it.
import { damagedLinkMessage, parseLink } from '../../../lib/identity/private-link.ts';
import { badInput, LullError } from '../errors.ts';
import type { Lull } from '../../api/types.ts';
import type { ConnectOptions, Net } from '../../api/connection-types.ts';
import { hiddenFrame } from './hidden-frame.ts';
import { portVersion, type WindowMessage } from './port-protocol.ts';
import { runReduce } from './reduce-worker.ts';
import { createPortConnection } from './remote-net.ts';
import { unreachableHint } from './unreachable-hint.ts';
import { refuseUnknown, optionNames } from '../option-names.ts';
import { asyncDispose } from '../lib/disposal.ts';
import { checkConnectOptions } from './establish.ts';
import { SharedConnections, type OpenedConnection } from './shared-connection.ts';
import { guardUnload } from './unload-guard.ts';

const connections = new SharedConnections();

/**
 * Connects this page to the network of the site at `url` (default: the site that served this
 * module). On another origin, the browser stores a separate identity for the embedding site, unless
 * `options.identity` supplies one. On the site itself, this uses `globalThis.lull`. An invite link
 * connects to its private network. Calls with the same address and identity share one connection.
 * @throws LullError 'bad-input' for an invalid URL; 'unreachable' if the site does not respond in
 * time; 'refused' if the browser lacks a required feature
 */
export async function connect(url?: string | URL, options?: ConnectOptions): Promise<Net> {
  if (typeof document === 'undefined')
    throw new LullError('refused', 'This module needs a page. In Node, import the package "lull".');
  const { site, network } = addressOf(url);
  refuseUnknown(options, optionNames.connect);
  checkConnectOptions(options);
  const identity = options?.identity ?? null;
  if (site === location.origin && identity === null && network === null && 'lull' in globalThis)
    return connectLocally((globalThis as unknown as { lull: Lull }).lull);
  const key = `${site} ${identity ?? ''} ${network ?? ''}`;
  return connections.acquire(key, options ?? {}, (evict) =>
    openFrame({ site, network }, identity, evict),
  );
}

interface Address {
  readonly site: string;
  /** The key of a private network, 64 hex digits. */
  readonly network: string | null;
}

function addressOf(url: string | URL | undefined): Address {
  let parsed: URL | undefined;
  try {
    // Only absolute paths get a base URL; otherwise "lull.example" would resolve to a page of this
    // site.
    parsed = new URL(
      url ?? import.meta.url,
      typeof url === 'string' && url.startsWith('/') ? document.baseURI : undefined,
    );
  } catch {
    // Reported below.
  }
  if (parsed === undefined || (parsed.protocol !== 'https:' && parsed.protocol !== 'http:')) {
    const complaint =
      url === undefined ? '' : ` "${String(url).slice(0, 200)}" is not an HTTP(S) URL.`;
    throw badInput(`Pass the site URL: connect("https://...").${complaint}`);
  }
  const invite = parseLink(parsed.href);
  if (invite === 'damaged') throw badInput(damagedLinkMessage);
  return { site: parsed.origin, network: invite?.key ?? null };
}

/**
 * On the site's own pages, the connection is the page's `lull`, with the user's identity and full
 * rights.
 */
async function connectLocally(lull: Lull): Promise<Net> {
  await lull.ready;
  const more = {
    site: location.origin,
    kept: true,
    exportIdentity: () =>
      Promise.reject(
        new LullError('refused', "The site's own identity is exported on its Settings page."),
      ),
    close: () => undefined,
    [asyncDispose]: () => Promise.resolve(),
  } as const;
  return Object.assign(Object.create(lull) as Lull, more);
}

function openFrame(
  { site, network }: Address,
  identity: string | null,
  onEnd: () => void,
): OpenedConnection {
  const frame = hiddenFrame(`${site}/embed`);
  const { port1, port2 } = new MessageChannel();
  const connection = createPortConnection(port1, site, {
    onClose: onEnd,
    runReduce,
    onEnd: () => {
      endGuard();
      frame.remove();
      onEnd();
    },
  });
  const endGuard = guardUnload(window, connection.soleCopies);
  let hasAnswered = false;
  const listen = ({ source, origin, data }: MessageEvent<Partial<WindowMessage> | null>) => {
    const isFromFrame = source !== null && source === frame.contentWindow && origin === site;
    if (hasAnswered || !isFromFrame || data?.lull !== 'up') return;
    hasAnswered = true;
    if (data.version !== portVersion) {
      const mismatch = `${site} has version ${data.version} of Lull's SDK protocol, but this copy of sdk.js has version ${portVersion}. Import ${site}/sdk.js, or copy it again.`;
      return connection.end(new LullError('unreachable', mismatch));
    }
    const message: WindowMessage = { lull: 'open', version: portVersion, identity, network };
    frame.contentWindow?.postMessage(message, site, [port2]);
  };
  window.addEventListener('message', listen);
  (document.body ?? document.documentElement).append(frame);
  const stopListening = () => window.removeEventListener('message', listen);
  connection.up.then(stopListening, stopListening);
  return {
    connection,
    describeTimeout: () =>
      hasAnswered
        ? `${site} did not join a network in time.`
        : `${site} did not respond. ${unreachableHint(site, location.hostname)}`,
  };
}
