// The handshake with the embedding page. Its origin is taken only from MessageEvent.origin, which
// the browser sets.
import { portVersion, type WindowMessage } from '../sdk/remote/port-protocol.ts';
import { isHex64 } from '../../lib/ids.ts';

export interface Embedder {
  readonly origin: string;
  readonly port: MessagePort;
  /** An imported secret, 64 hex digits; null to use the origin's own identity. */
  readonly identity: string | null;
  /** The key of a private network; null: the public one. */
  readonly network: string | null;
  /** The id of the job whose progress is all that the page wants; null: it wants the API. */
  readonly progressOf: string | null;
}

const isHexOrNull = (value: unknown): value is string | null =>
  value === null || (typeof value === 'string' && isHex64(value));

/**
 * Resolves on the first valid `open` message from this frame's direct parent. Never resolves in a
 * top-level page.
 */
export function waitForEmbedder(frame: Window): Promise<Embedder> {
  return new Promise((resolve) => {
    if (frame.parent === frame) return;
    const listen = ({
      source,
      origin,
      data,
      ports,
    }: MessageEvent<Partial<WindowMessage> | null>) => {
      const [port] = ports;
      if (
        source !== frame.parent ||
        port === undefined ||
        data?.lull !== 'open' ||
        data.version !== portVersion
      )
        return;
      const { identity, network, progressOf = null } = data as Record<string, unknown>;
      if (!isHexOrNull(identity) || !isHexOrNull(network) || !isHexOrNull(progressOf)) return;
      frame.removeEventListener('message', listen);
      resolve({ origin, port, identity, network, progressOf });
    };
    frame.addEventListener('message', listen);
    // The message reveals nothing, so any origin may receive it.
    frame.parent.postMessage({ lull: 'up', version: portVersion } satisfies WindowMessage, '*');
  });
}
