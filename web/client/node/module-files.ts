// `map`, `wrap` and `submit` of a module on disk, which is bundled with its imports.
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { badInput } from '../sdk/errors.ts';
import type { ModuleBundler } from '../sdk/functions/module-file.ts';
import { listSharedFiles } from '../sdk/inputs/list-shared-files.ts';
import { blobOf } from './shared-files.ts';

export const bundleModuleFile: ModuleBundler = async (
  { url, exportName, spreadsItems },
  shared = {},
) => {
  if (url.protocol !== 'file:')
    throw badInput(`A module must be a file, as in new URL('./job.ts', import.meta.url): ${url}`);
  listSharedFiles({ shared });
  const file = fileURLToPath(url);
  const text = await readFile(file, 'utf8').catch(({ code }: NodeJS.ErrnoException) => {
    throw badInput(`${file} cannot be read (${code}).`);
  });
  const { bundleModule } = await import('./bundler/bundle-module.ts');
  const { assets, jobCode, mapStack } = await bundleModule(file, text, {
    shared,
    exportName,
    spreadsItems,
  });
  const files = { ...shared };
  for (const [path, asset] of Object.entries(assets))
    files[path] = typeof asset === 'string' ? await blobOf(asset) : asset;
  return { code: jobCode(), mapStack, shared: files };
};
