// Handles range requests (RFC 9110, section 14), with which clients resume broken downloads.
import type { IncomingMessage } from 'node:http';

export interface SelectedBytes {
  readonly status: 200 | 206 | 416;
  readonly headers: Readonly<Record<string, string>>;
  readonly start: number;
  /** The offset just past the last selected byte. */
  readonly end: number;
}

/**
 * Selects the bytes of a file to send. Only a single range with a start is honoured; a server may
 * answer any other with the whole file.
 */
export function selectBytes(
  { headers }: Pick<IncomingMessage, 'headers'>,
  size: number,
  etag?: string,
): SelectedBytes {
  const select = (status: SelectedBytes['status'], start: number, end: number, range?: string) => ({
    status,
    start,
    end,
    headers: {
      'Accept-Ranges': 'bytes',
      'Content-Length': String(end - start),
      ...(range !== undefined && { 'Content-Range': `bytes ${range}/${size}` }),
    },
  });
  const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? '') ?? [];
  const isSameFile = (headers['if-range'] ?? etag) === etag;
  if (first === undefined || !isSameFile) return select(200, 0, size);
  const [start, end] = [Number(first), Math.min(size, last ? Number(last) + 1 : size)];
  return start < end ? select(206, start, end, `${start}-${end - 1}`) : select(416, 0, 0, '*');
}
