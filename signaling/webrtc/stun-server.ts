// Answers STUN binding requests (RFC 8489) over UDP. They tell a tab the address at which others
// can reach it.
//
//   request    type 0x0001, length, cookie, transaction; anything else is ignored
//   response   type 0x0101, length, cookie, transaction, XOR-MAPPED-ADDRESS: where the request came from
//
// Headers included, a response is only a quarter longer than the request, so it is useless for
// amplification attacks.
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import os from 'node:os';
import { addressBytes, addressKey } from '../client-address.ts';
import type { ServerLimits } from '../limits.ts';
import type { ServerMetrics } from '../metrics.ts';
import { TokenBucket, TokenBuckets } from '../../web/lib/async/token-bucket.ts';

export interface StunOptions {
  /** null: the HTTP server's address. */
  readonly host: string | null;
  /** null: the HTTP server's port number. If that is in use, the site runs without STUN. */
  readonly port: number | null;
  /**
   * The port advertised to tabs, for when a router or container maps another port to this one;
   * null: the same port.
   */
  readonly publicPort: number | null;
}

const headerBytes = 20;
const cookie = 0x2112a442;
const bindingRequest = 0x0001;
const bindingResponse = 0x0101;
const xorMappedAddress = 0x0020;

/**
 * undefined if this is not a binding request, or comes from port 0, which UDP allows for senders
 * that want no reply.
 */
export function stunResponse(
  request: Buffer,
  { address, port }: Pick<RemoteInfo, 'address' | 'port'>,
): Buffer | undefined {
  if (
    request.length < headerBytes ||
    request.readUInt16BE(0) !== bindingRequest ||
    request.readUInt32BE(4) !== cookie
  )
    return undefined;
  if (request.readUInt16BE(2) !== request.length - headerBytes) return undefined;
  if (port === 0) return undefined;
  const bytes = addressBytes(address);
  const response = Buffer.alloc(headerBytes + 8 + bytes.length);
  response.writeUInt16BE(bindingResponse, 0);
  response.writeUInt16BE(8 + bytes.length, 2);
  request.copy(response, 4, 4, headerBytes);
  response.writeUInt16BE(xorMappedAddress, headerBytes);
  response.writeUInt16BE(4 + bytes.length, headerBytes + 2);
  response.writeUInt16BE(bytes.length === 4 ? 1 : 2, headerBytes + 4);
  response.writeUInt16BE(port ^ (cookie >>> 16), headerBytes + 6);
  // Cookie and transaction follow each other in the request; together they are as long as an IPv6
  // address.
  bytes.forEach((byte, i) => response.writeUInt8(byte ^ request[4 + i]!, headerBytes + 8 + i));
  return response;
}

export interface StunServer {
  readonly port: number;
  close(): void;
}

export interface StunContext {
  readonly limits: ServerLimits;
  readonly metrics: ServerMetrics;
  readonly nowMs: () => number;
  readonly report: (message: string) => void;
}

/** @throws Error with the system's own message */
export async function startStun(
  host: string,
  port: number,
  context: StunContext,
): Promise<StunServer> {
  const { limits, metrics, nowMs, report } = context;
  const sockets =
    host === '0.0.0.0' || host === '::' ? await bindEach(host, port) : [await bind(host, port)];
  const perAddress = new TokenBuckets(limits.stunRate, nowMs);
  const all = new TokenBucket(limits.stunRateOfAll, nowMs);
  const respond = (socket: Socket, request: Buffer, from: RemoteInfo) => {
    const response = stunResponse(request, from);
    if (response === undefined) return;
    if (!perAddress.take(addressKey(from.address)) || !all.take()) return metrics.refused('stun');
    metrics.count('lull_stun_answers_total');
    try {
      // Delivery errors are ignored: the client retransmits.
      socket.send(response, from.port, from.address, () => undefined);
    } catch (error) {
      // send() throws synchronously for a destination it rejects, and the sender chooses the
      // destination.
      report(`STUN: ${String(error)}`);
    }
  };
  for (const socket of sockets) {
    socket.on('message', (request, from) => respond(socket, request, from));
    socket.on('error', (error) => report(`STUN: ${error.message}`));
  }
  return {
    port: sockets[0]!.address().port,
    close() {
      for (const socket of sockets) socket.close();
    },
  };
}

/**
 * A response must come from the address that was asked (RFC 8489, 6.3.1.2), but a wildcard socket
 * sends from the route's. So each address gets its own socket, and the wildcard serves later ones.
 */
async function bindEach(wildcard: string, port: number): Promise<Socket[]> {
  // Sockets that share their port would not notice another server on it.
  const exclusive = await bindWithFallback(wildcard, port);
  const bound = exclusive.address();
  await new Promise<void>((resolve) => exclusive.close(resolve));
  const share = (address: string) => bind(address, bound.port, { reuseAddr: true });
  const sockets = [await share(bound.address)];
  for (const { address, family } of Object.values(os.networkInterfaces()).flatMap(
    (list) => list ?? [],
  ))
    if (family === 'IPv4' || bound.family === 'IPv6')
      // Some addresses cannot be bound, such as link-local ones.
      await share(address).then(
        (socket) => sockets.push(socket),
        () => undefined,
      );
  return sockets;
}

/** '::' means all addresses of both kinds; on a machine without IPv6, all IPv4 addresses. */
async function bindWithFallback(host: string, port: number): Promise<Socket> {
  try {
    return await bind(host, port);
  } catch (error) {
    if (host !== '::' || (error as NodeJS.ErrnoException).code === 'EADDRINUSE') throw error;
    return bind('0.0.0.0', port);
  }
}

function bind(host: string, port: number, { reuseAddr = false } = {}): Promise<Socket> {
  const socket = createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4', reuseAddr });
  return new Promise((resolve, reject) => {
    socket.once('error', (error) => {
      socket.close();
      reject(error);
    });
    socket.bind(port, host, () => {
      socket.removeAllListeners('error');
      resolve(socket);
    });
  });
}
