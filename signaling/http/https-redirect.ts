// Lets an https server redirect requests that arrive as http. People type addresses without
// `https://`, and most browsers then assume http if the address is made of numbers.
import type { Server } from 'node:https';
import type { Socket } from 'node:net';

/** The first byte of a TLS handshake. No HTTP method begins with it. */
const handshakeByte = 0x16;
const requestLinePattern = /^[A-Z]+ (\/[\x21-\x7e]*) HTTP\/1\.[01]\r\n/;
const hostHeaderPattern = /\r\nhost: *([a-z0-9.-]+(?::\d{1,5})?|\[[0-9a-f:.]+\](?::\d{1,5})?)\r\n/i;

/** Call this before anything else listens for connections. */
export function redirectHttpToHttps(server: Server, firstByteMs: number): void {
  const tlsListeners = server.listeners('connection') as ((socket: Socket) => void)[];
  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => {
    const timeout = setTimeout(() => socket.destroy(), firstByteMs);
    socket.once('close', () => clearTimeout(timeout));
    socket.once('data', (first: Buffer) => {
      clearTimeout(timeout);
      if (first[0] !== handshakeByte)
        return void socket.end(redirectResponse(first.toString('latin1')), () => socket.destroy());
      socket.pause();
      socket.unshift(first);
      for (const listener of tlsListeners) listener.call(server, socket);
    });
  });
}

/** The redirect is temporary, because the same address may serve http another day. */
function redirectResponse(request: string): string {
  const path = requestLinePattern.exec(request)?.[1];
  const host = hostHeaderPattern.exec(request)?.[1];
  const head =
    path === undefined || host === undefined
      ? '400 Bad Request'
      : `307 Temporary Redirect\r\nLocation: https://${host}${path}`;
  return `HTTP/1.1 ${head}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`;
}
