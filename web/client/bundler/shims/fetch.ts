// `fetch` and `XMLHttpRequest`, which read only the job's shared files.
import { modelFolders } from 'virtual:job-files';
import { Request, Response, type RequestOptions } from './fetch-classes.ts';
import { base, noSuchFile, pathOf, readShared } from './files.ts';
import { blobs, fetchedScripts } from './object-urls.ts';
import './worker-scope.ts';

const types: Readonly<Record<string, string>> = {
  wasm: 'application/wasm',
  json: 'application/json',
  js: 'text/javascript',
  mjs: 'text/javascript',
};

async function contentAt(url: URL): Promise<Blob> {
  if (url.protocol === 'data:') return decodeDataUrl(url);
  const blob = blobs.get(url.href);
  if (blob !== undefined) return blob;
  const path = pathOf(url);
  const [, model, inModel] =
    (url.host === 'huggingface.co' && /^(.+?)\/resolve\/main\/(.+)/.exec(path)) || [];
  // `git clone` names a model's folder without its owner.
  const folder =
    modelFolders.find((one) => `/${one}`.endsWith(`/${model}`)) ??
    modelFolders.find((one) => one === model?.split('/').at(-1));
  const name = path.split('/').at(-1)!;
  const isLocal = url.origin === base.origin || url.protocol === 'file:';
  const sharedPath = isLocal ? path : folder && `${folder}/${inModel}`;
  // Packages compute the location of their files in many ways, including CDN addresses, so those
  // files are found by name alone.
  const bytes = await ((sharedPath === undefined ? undefined : readShared(sharedPath)) ??
    readShared(`.lull/assets/${name}`));
  if (bytes !== undefined) {
    const type = types[name.split('.').at(-1)!] ?? '';
    if (type === types['js']) fetchedScripts.set(new TextDecoder().decode(bytes), name);
    return new Blob([bytes], { type });
  }
  if (sharedPath !== undefined) throw new TypeError(noSuchFile(sharedPath));
  const remedy =
    model === undefined
      ? 'Install its package, or share the file and load it by its path.'
      : `Download the model, and share a folder that contains ${model}/${inModel}.`;
  throw new TypeError(`Jobs have no network: ${url.href}. ${remedy}`);
}

function decodeDataUrl({ href }: URL): Blob {
  const comma = href.indexOf(',');
  const [header, data] = [href.slice('data:'.length, comma), unescape(href.slice(comma + 1))];
  const type = header.replace(/;base64$/, '');
  const binary = type === header ? data : atob(data);
  return new Blob([new Uint8Array(binary.length).map((_, i) => binary.charCodeAt(i))], { type });
}

/** A write that seemed to succeed would lose data. */
function checkMethod(method: string): void {
  if (!/^(?:GET|HEAD)$/i.test(method))
    throw new TypeError(`Jobs have no network, so ${method} requests are not possible.`);
}

async function fetch(address: unknown, options?: RequestOptions): Promise<Response> {
  const { url, method, headers, signal } = new Request(address, options);
  checkMethod(method);
  const whole = await contentAt(new URL(url));
  signal?.throwIfAborted();
  const [first, end] = rangeOf(headers.get('range'), whole.size) ?? [];
  const content = first === undefined ? whole : whole.slice(first, end, whole.type);
  const response = new Response(method === 'HEAD' ? null : content, {
    status: first === undefined ? 200 : 206,
    statusText: first === undefined ? 'OK' : 'Partial Content',
    headers: {
      'content-length': String(content.size),
      ...(first !== undefined && { 'content-range': `bytes ${first}-${end! - 1}/${whole.size}` }),
    },
  });
  return Object.assign(response, { url });
}

function rangeOf(header: string | null, size: number): [first: number, end: number] | undefined {
  const [, first, last] = /^bytes=(\d*)-(\d*)$/.exec(header ?? '') ?? [];
  if (first) return [Number(first), last ? Math.min(size, Number(last) + 1) : size];
  return last ? [Math.max(0, size - Number(last)), size] : undefined;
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

Object.assign(globalThis, { fetch, XMLHttpRequest });

const bytesOf = async (response: Response | Promise<Response>) => (await response).arrayBuffer();

// These go through the functions that enforce the memory limit.
Object.assign(WebAssembly, {
  compileStreaming: async (response: Response) => WebAssembly.compile(await bytesOf(response)),
  instantiateStreaming: async (response: Response, imports?: WebAssembly.Imports) =>
    WebAssembly.instantiate(await bytesOf(response), imports),
});
