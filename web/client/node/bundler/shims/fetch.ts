// Shims for the Worker APIs that WebAssembly loaders expect, bundled into jobs that need them
// (asset-collector.ts). They run as the job's own code and read only its shared files, so they give
// a job no extra access.

/** Provided by worker/engines/js.ts. */
type ReadSharedFile = (path: string) => Promise<Uint8Array<ArrayBuffer>> | undefined;

const base = new URL(import.meta.url);

/**
 * Packages compute the location of their files in many ways, including CDN URLs, so those files are
 * found by name alone.
 */
async function read(address: unknown): Promise<Uint8Array<ArrayBuffer>> {
  const url = new URL(address instanceof Request ? address.url : String(address), base);
  const readShared = Reflect.get(globalThis, Symbol.for('lull.readSharedFile')) as
    | ReadSharedFile
    | undefined;
  if (readShared === undefined)
    throw new TypeError("This donor's Lull is too old for this job. Update the site or reload it.");
  const path = decodeURIComponent(url.pathname.slice(1));
  const isLocal = url.origin === base.origin;
  const bytes =
    (isLocal ? readShared(path) : undefined) ??
    readShared(`.lull/assets/${path.split('/').at(-1)}`);
  if (bytes !== undefined) return bytes;
  throw new TypeError(
    isLocal
      ? `The job has no file "${path}". Add it with --shared.`
      : `Jobs have no network: ${url.href}`,
  );
}

class Request {
  readonly url: string;

  constructor(
    address: unknown,
    readonly options: { readonly method?: string } = {},
  ) {
    this.url = address instanceof Request ? address.url : new URL(String(address), base).href;
  }
}

class Response {
  readonly ok = true;
  readonly status = 200;
  readonly statusText = 'OK';
  readonly headers;
  readonly #content: Blob;

  constructor(content: BlobPart = '') {
    this.#content = new Blob([content]);
    const headers = new Map([['content-length', String(this.#content.size)]]);
    this.headers = { get: (name: string) => headers.get(name.toLowerCase()) ?? null };
  }

  clone(): Response {
    return this;
  }
  async blob(): Promise<Blob> {
    return this.#content;
  }
  arrayBuffer(): Promise<ArrayBuffer> {
    return this.#content.arrayBuffer();
  }
  async bytes(): Promise<Uint8Array> {
    return new Uint8Array(await this.arrayBuffer());
  }
  text(): Promise<string> {
    return this.#content.text();
  }
  async json(): Promise<unknown> {
    return JSON.parse(await this.text());
  }
}

/** A write that seemed to succeed would lose data. */
function checkMethod(method = 'GET'): void {
  if (!/^(?:GET|HEAD)$/i.test(method))
    throw new TypeError(`Jobs have no network, so ${method} requests are not possible.`);
}

async function fetch(address: unknown, options?: Request['options']): Promise<Response> {
  checkMethod(options?.method ?? (address instanceof Request ? address.options.method : undefined));
  return new Response(await read(address));
}

class XMLHttpRequest {
  status = 0;
  responseType = '';
  response: ArrayBuffer | string | null = null;
  onload: ((event: Event) => void) | undefined;
  onerror: ((error: unknown) => void) | undefined;
  #address: unknown;

  open(method: string, address: unknown, isAsync = true): void {
    checkMethod(method);
    if (!isAsync)
      throw new TypeError(
        `Jobs cannot read ${String(address)} synchronously. Use fetch() or task.read().`,
      );
    this.#address = address;
  }

  send(): void {
    const load = async () => {
      const response = await fetch(this.#address);
      this.response = await (this.responseType === 'arraybuffer'
        ? response.arrayBuffer()
        : response.text());
      this.status = 200;
    };
    load().then(
      () => this.onload?.(new Event('load')),
      (error: unknown) => (this.onerror ?? console.error)(error),
    );
  }
}

Object.assign(globalThis, {
  fetch,
  Request,
  Response,
  XMLHttpRequest,
  location: base,
  // The same on every donor.
  navigator: { hardwareConcurrency: 1, userAgent: '', language: 'en-US', languages: ['en-US'] },
  WorkerGlobalScope: Object.defineProperty(function WorkerGlobalScope() {}, Symbol.hasInstance, {
    value: (value: unknown) => value === globalThis,
  }),
  importScripts(address: unknown) {
    throw new TypeError(
      `Jobs cannot load ${String(address)} with importScripts(). Import it instead.`,
    );
  },
});

const bytesOf = async (response: Response | Promise<Response>) => (await response).arrayBuffer();

// These go through the functions that enforce the memory limit.
Object.assign(WebAssembly, {
  compileStreaming: async (response: Response) => WebAssembly.compile(await bytesOf(response)),
  instantiateStreaming: async (response: Response, imports?: WebAssembly.Imports) =>
    WebAssembly.instantiate(await bytesOf(response), imports),
});
