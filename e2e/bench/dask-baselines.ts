// The work of two rows of dask.ts without Lull, in the same browser: the arithmetic in plain
// Pyodide, and the results over a raw data channel.
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import express from 'express';
import { Profile } from '../harness/profile.ts';
import { rawChannelCost } from './raw-channel.ts';

/** As in dask_work.py. */
const items = 32;

const pyodideWorker = `
  import { loadPyodide } from '/pyodide.mjs';
  async function measure(source) {
    const python = await loadPyodide();
    python.FS.writeFile('dask_work.py', source);
    const { arithmetic } = python.pyimport('dask_work');
    const began = performance.now();
    for (let item = 0; item < ${items}; item++) arithmetic(item);
    return (performance.now() - began) / 1000;
  }
  onmessage = ({ data }) => measure(data).then(postMessage, reportError);`;

/** In a plain Worker, excluding the interpreter's startup. */
export async function plainPyodideSeconds(): Promise<number> {
  const site = express()
    .get('/', (_, response) => response.send('<!doctype html><title>plain Pyodide</title>'))
    .get('/worker.js', (_, response) => response.type('js').send(pyodideWorker))
    .use(express.static(dirname(fileURLToPath(import.meta.resolve('pyodide/pyodide.mjs')))))
    .listen(0, 'localhost');
  await once(site, 'listening');
  const profile = await Profile.open();
  try {
    const page = await profile.context.newPage();
    await page.goto(`http://localhost:${(site.address() as AddressInfo).port}/`);
    return await page.evaluate(
      (source) =>
        new Promise<number>((resolve, reject) => {
          const worker = new Worker('/worker.js', { type: 'module' });
          worker.addEventListener('error', ({ message }) => reject(new Error(message)));
          worker.addEventListener('message', ({ data }: MessageEvent<number>) => resolve(data));
          worker.postMessage(source);
        }),
      await readFile(new URL('dask_work.py', import.meta.url), 'utf8'),
    );
  } finally {
    await profile.close();
    site.close();
  }
}

export const rawChannelSeconds = async (): Promise<number> =>
  items / (await rawChannelCost(items)).rate;
