// `node:url`. A module's URL stands for its path in the job.
import { resolve } from 'node:path';
import legacy from 'unenv/node/url';
import '../standard-url.ts';
import { base, fileUrlOf, pathOf } from '../files.ts';

const { Url, resolve: resolveUrl, resolveObject, format, urlToHttpOptions } = legacy;

/** In Node's order, which shows in JSON. */
const fields =
  'protocol slashes auth host port hostname hash search query pathname path href'.split(' ');
function parse(url: unknown, ...options: boolean[]): unknown {
  if (url instanceof Url) return url;
  const parsed = Object.assign(
    Object.create(Url.prototype),
    ...fields.map((name) => ({ [name]: null })),
  );
  parsed.parse(url, ...options);
  return parsed;
}

const pathToFileURL = (path: string): URL =>
  fileUrlOf(resolve(path).replace(/(?<!\/)$/, path.endsWith('/') ? '/' : ''));

export default {
  ...{ Url, parse, resolve: resolveUrl, resolveObject, format, urlToHttpOptions },
  URL,
  URLSearchParams,
  fileURLToPath(url: string | URL): string {
    const parsed = new URL(url);
    return parsed.origin === base.origin ? `/${pathOf(parsed)}` : legacy.fileURLToPath(parsed);
  },
  pathToFileURL,
};
