// `node:url`. A module's URL stands for its path in the job.
import { resolve } from 'node:path';
import legacy from 'url/url.js';
import { base, pathOf } from '../files.ts';

export default {
  ...legacy,
  URL,
  URLSearchParams,
  fileURLToPath: (url: string | URL) => `/${pathOf(new URL(url))}`,
  pathToFileURL: (path: string) =>
    new URL(resolve(path).split('/').map(encodeURIComponent).join('/'), base),
};
