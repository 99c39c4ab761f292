// A `fetch` for one file, on a line that a test scripts. It takes its time from `setTimeout`.

/** What becomes of a request. By default the rest of the file arrives at once. */
export interface Connection {
  /** Makes the request fail: it is refused before any response, or answered with this status. */
  readonly fails?: 'refused' | number;
  readonly ignoresRange?: boolean;
  readonly msPerByte?: number;
  /** How the response ends early, and after how many bytes. */
  readonly ends?: readonly ['reset' | 'silent' | 'closed', number];
}

export class FakeFileServer {
  /** The Range header of each request. */
  readonly ranges: (string | null)[] = [];

  /** `connections` apply to the next requests, in order. */
  constructor(
    public file: Uint8Array,
    readonly connections: Connection[] = [],
  ) {}

  readonly request = async ({ signal, headers }: RequestInit): Promise<Response> => {
    const { fails, ignoresRange, msPerByte, ends } = this.connections.shift() ?? {};
    const range = new Headers(headers).get('range');
    this.ranges.push(range);
    if (fails === 'refused') throw new TypeError('refused');
    if (fails !== undefined) return new Response('no', { status: fails });
    const { file } = this;
    const isPartial = range !== null && !ignoresRange;
    const first = isPartial ? Number(/\d+/.exec(range)) : 0;
    let at = first;
    const body = new ReadableStream<Uint8Array>(
      {
        start: (stream) => signal?.addEventListener('abort', () => stream.error(signal.reason)),
        async pull(stream) {
          if (msPerByte) await new Promise((resolve) => setTimeout(resolve, msPerByte));
          const end = at - first === ends?.[1] ? ends[0] : undefined;
          if (end === 'reset') stream.error(new TypeError('reset'));
          else if (end === 'closed' || at === file.length) stream.close();
          else if (end === undefined) stream.enqueue(file.slice(at, ++at));
        },
      },
      { highWaterMark: 0 },
    );
    return new Response(body, {
      status: isPartial ? 206 : 200,
      headers: isPartial
        ? { 'Content-Range': `bytes ${first}-${file.length - 1}/${file.length}` }
        : { 'Content-Length': String(file.length) },
    });
  };
}
