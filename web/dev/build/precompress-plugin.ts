/// <reference types="node" />
// Vite plugin that writes x.js.br beside each asset of the first page. Brotli's highest level is a
// tenth smaller than what the server has time for.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { brotliCompress } from 'node:zlib';
import type { Plugin } from 'vite';

const compress = promisify(brotliCompress);

export function precompress(): Plugin {
  return {
    name: 'lull:precompress',
    apply: 'build',
    async writeBundle({ dir = '' }) {
      const named = (await readFile(join(dir, 'index.html'), 'utf8')).match(/assets\/[^"]+/g) ?? [];
      await Promise.all(
        named.map(async (name) =>
          writeFile(join(dir, `${name}.br`), await compress(await readFile(join(dir, name)))),
        ),
      );
    },
  };
}
