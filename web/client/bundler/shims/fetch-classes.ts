// `Headers`, `Request` and `Response`.
import { Headers } from 'headers-polyfill';
import { base } from './files.ts';
import './streams.ts';

type Content = BlobPart | URLSearchParams | ReadableStream<Uint8Array<ArrayBuffer>> | null;

class Body {
  readonly headers: Headers;
  #content: Blob | ReadableStream<Uint8Array<ArrayBuffer>> | null;
  #isUsed = false;

  constructor(content: Content, headers: HeadersInit | undefined) {
    this.headers = new Headers(headers);
    this.#content =
      content === null || content instanceof ReadableStream || content instanceof Blob
        ? content
        : new Blob([content as BlobPart]);
    const type = typeOf(content);
    if (type !== '' && !this.headers.has('content-type')) this.headers.set('content-type', type);
  }

  get body() {
    if (this.#content instanceof Blob) this.#content = this.#content.stream();
    return this.#content;
  }
  get bodyUsed(): boolean {
    return this.#isUsed || (this.#content instanceof ReadableStream && this.#content.locked);
  }

  async blob(): Promise<Blob> {
    return new Blob([await this.#consume()], { type: this.headers.get('content-type') ?? '' });
  }
  async arrayBuffer(): Promise<ArrayBuffer> {
    return (await this.#consume()).arrayBuffer();
  }
  async bytes(): Promise<Uint8Array> {
    return new Uint8Array(await this.arrayBuffer());
  }
  async text(): Promise<string> {
    return (await this.#consume()).text();
  }
  async json(): Promise<unknown> {
    return JSON.parse(await this.text());
  }

  protected cloneContent(): Content {
    this.#checkUnused();
    if (!(this.#content instanceof ReadableStream)) return this.#content;
    const [kept, copy] = this.#content.tee();
    this.#content = kept;
    return copy;
  }

  async #consume(): Promise<Blob> {
    this.#checkUnused();
    this.#isUsed = this.#content !== null;
    if (!(this.#content instanceof ReadableStream)) return this.#content ?? new Blob();
    const chunks: BlobPart[] = [];
    await this.#content.pipeTo(new WritableStream({ write: (chunk) => void chunks.push(chunk) }));
    return new Blob(chunks);
  }

  #checkUnused(): void {
    if (this.bodyUsed) throw new TypeError('The body has already been read.');
  }
}

function typeOf(content: Content): string {
  if (typeof content === 'string') return 'text/plain;charset=UTF-8';
  if (content instanceof URLSearchParams) return 'application/x-www-form-urlencoded;charset=UTF-8';
  return content instanceof Blob ? content.type : '';
}

export type RequestOptions = Pick<RequestInit, 'method' | 'headers' | 'signal'> & {
  readonly body?: Content;
};

export class Request extends Body {
  readonly url: string;
  readonly method: string;
  readonly signal: AbortSignal | undefined;

  constructor(address: unknown, options: RequestOptions = {}) {
    const from = address instanceof Request ? address : undefined;
    super(options.body ?? from?.cloneContent() ?? null, options.headers ?? from?.headers);
    this.url = from?.url ?? new URL(String(address), base).href;
    this.method = (options.method ?? from?.method ?? 'GET').toUpperCase();
    this.signal = options.signal ?? from?.signal;
  }

  clone(): Request {
    return new Request(this);
  }
}

export class Response extends Body {
  readonly status: number;
  readonly statusText: string;
  readonly type = 'default';
  readonly redirected = false;
  url = '';

  constructor(content: Content = null, options: ResponseInit = {}) {
    super(content, options.headers);
    this.status = options.status ?? 200;
    this.statusText = options.statusText ?? '';
  }

  static json(value: unknown, options: ResponseInit = {}): Response {
    const type = 'application/json';
    return new Response(new Blob([JSON.stringify(value)], { type }), options);
  }

  get ok(): boolean {
    return this.status >= 200 && this.status < 300;
  }

  clone(): Response {
    return Object.assign(new Response(this.cloneContent(), this), { url: this.url });
  }
}

Object.assign(globalThis, { Headers, Request, Response });
