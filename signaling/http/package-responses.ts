// Responses about packages. A browser runs none of them as a script, and shows none as a page.
import { open } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { selectBytes } from './byte-range.ts';
import { fileHeaders } from './security-headers.ts';

const jsonType = 'application/json; charset=utf-8';

/**
 * Resolves to undefined after `waitMs`, and the client then asks again. A slow download thus
 * outlasts the timeouts of clients and proxies.
 */
export function longPoll<T>(download: Promise<T>, waitMs: number): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const waited = new Promise<undefined>(
    (resolve) => (timer = setTimeout(() => resolve(undefined), waitMs)),
  );
  return Promise.race([download, waited]).finally(() => clearTimeout(timer));
}

export async function sendFile(
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const file = await open(path);
  try {
    const type = path.endsWith('.json') ? jsonType : 'application/octet-stream';
    const { status, headers, start, end } = selectBytes(request, (await file.stat()).size);
    response.writeHead(status, {
      ...fileHeaders(),
      ...headers,
      'Content-Type': type,
      'Cache-Control': response.getHeader('Cache-Control') ?? 'no-cache',
    });
    if (request.method === 'HEAD' || start === end) response.end();
    else await pipeline(file.createReadStream({ start, end: end - 1 }), response);
  } finally {
    await file.close();
  }
}

export function sendJson(response: ServerResponse, status: number, body: object): void {
  response
    .writeHead(status, { ...fileHeaders(), 'Content-Type': jsonType, 'Cache-Control': 'no-store' })
    .end(JSON.stringify(body));
}
