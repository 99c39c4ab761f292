// The frames of the server's relay: binary messages on the directory's WebSocket. The server
// replaces the recipient with the sender, and cannot read a payload.
//
//   kind (1 byte) | peer (24) | link (8) | payload
import { hexInto, hexOf } from '../../lib/bytes/bytes.ts';
import { peerId, type PeerId } from '../../lib/ids.ts';

/**
 * What only the server sends. `gone`: the peer is not connected, which ends all links to it.
 * `overloaded` and `quota`: a frame of this link was dropped.
 */
const noticeKinds = ['gone', 'overloaded', 'quota'] as const;
/**
 * In the order of their codes. `bulk` is like `data`, but may be overtaken by it, so that probes and
 * calls do not wait behind a transfer that the server slows down.
 */
const kinds = ['open', 'data', 'close', ...noticeKinds, 'bulk'] as const;
export type PayloadKind = 'open' | 'data' | 'bulk';
export type RelayNotice = (typeof noticeKinds)[number];

export interface RelayFrame {
  readonly kind: (typeof kinds)[number];
  readonly peer: PeerId;
  /** 16 hex digits, chosen by the dialler. */
  readonly link: string;
  readonly payload?: Uint8Array;
}

export const relayLinkIdBytes = 8;
const headerBytes = 33;
export const relayMessageBytesMax = 128 * 1024;
/** The largest message, with the header and the overhead of encryption. */
export const relayFrameBytesMax = relayMessageBytesMax + 64;
/** How much of one plane a peer may send before it needs an acknowledgement. */
export const relayWindowBytes = 512 * 1024;

export function encodeRelayFrame({
  kind,
  peer,
  link,
  payload,
}: RelayFrame): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(headerBytes + (payload?.length ?? 0));
  bytes[0] = kinds.indexOf(kind);
  hexInto(peer.replace('-', '') + link, bytes, 1);
  if (payload !== undefined) bytes.set(payload, headerBytes);
  return bytes;
}

/** undefined if the bytes are no frame. The payload is a view of them. */
export function decodeRelayFrame(bytes: Uint8Array): Required<RelayFrame> | undefined {
  const kind = kinds[bytes[0] ?? -1];
  const bytesMax = kind !== undefined && hasPayload(kind) ? relayFrameBytesMax : headerBytes;
  if (kind === undefined || bytes.length < headerBytes || bytes.length > bytesMax) return undefined;
  return {
    kind,
    peer: peerId(`${hexOf(bytes, 1, 17)}-${hexOf(bytes, 17, 25)}`),
    link: hexOf(bytes, 25, headerBytes),
    payload: bytes.subarray(headerBytes),
  };
}

export const hasPayload = (kind: RelayFrame['kind']): kind is PayloadKind =>
  kind === 'open' || kind === 'data' || kind === 'bulk';

export const isRelayNotice = (kind: RelayFrame['kind']): kind is RelayNotice =>
  (noticeKinds as readonly string[]).includes(kind);
