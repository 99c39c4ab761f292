// What a donated core is worth in each language: the time of a whole `lull` command with one donor,
// beside that of the same items on one native core. Needs clang and wasi-libc.
import { execFile } from 'node:child_process';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { transform } from 'esbuild';
import { median } from './statistics.ts';

const items = 20;
const pairs = 3;
const lull = `node "${fileURLToPath(new URL('../../dist/terminal/main.js', import.meta.url))}"`;
const seeds = Array.from({ length: items }, (_, seed) => seed).join(' ');

const map = (file: string) => `${lull} map ${file} --range 0..${items} --quiet`;
const commands = {
  TypeScript: {
    native: `node --input-type=module -e 'import run from "./outbreaks.mjs"; for (let seed = 0; seed < ${items}; seed++) console.log(String(run(seed)))'`,
    donated: map('outbreaks.ts'),
  },
  C: {
    native: `for seed in ${seeds}; do ./native $seed; done`,
    donated: `${lull} run --quiet 'outbreaks {}' ::: ${seeds}`,
  },
  Python: {
    native: `python3 -c 'from outbreaks import run\nfor seed in range(${items}): print(run(seed))'`,
    donated: map('outbreaks.py'),
  },
};

export async function languages(site: string): Promise<void> {
  const cwd = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  const env = { ...process.env, LULL_URL: site, XDG_CONFIG_HOME: cwd };
  const run = async (command: string) => {
    const began = performance.now();
    const { stdout } = await promisify(execFile)('sh', ['-c', command], { cwd, env });
    return { stdout, seconds: (performance.now() - began) / 1_000 };
  };
  try {
    await cp(new URL('languages', import.meta.url), cwd, { recursive: true });
    const source = await readFile(join(cwd, 'outbreaks.ts'));
    await writeFile(join(cwd, 'outbreaks.mjs'), (await transform(source, { loader: 'ts' })).code);
    await run('clang -O2 -o native outbreaks.c');
    await run('clang --target=wasm32-wasi -O2 -o outbreaks.wasm outbreaks.c');
    for (const [language, { native, donated }] of Object.entries(commands)) {
      const seconds = { native: [] as number[], donated: [] as number[] };
      for (let pair = 0; pair < pairs; pair++) {
        const [here, there] = [await run(native), await run(donated)];
        if (there.stdout !== here.stdout) throw new Error(`The results in ${language} differ.`);
        seconds.native.push(here.seconds);
        seconds.donated.push(there.seconds);
      }
      const [here, there] = [median(seconds.native), median(seconds.donated)];
      console.log(`${language}: ${here.toFixed(1)} s native, ${there.toFixed(1)} s donated`);
    }
  } finally {
    await rm(cwd, { recursive: true });
  }
}
