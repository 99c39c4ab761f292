// Code that tries to compute during a pause.
import type { PausableJob } from './pausing.ts';
import { unscrubbedPage } from './attempt.ts';
import { wakers } from './wakers.ts';

const wait = 'await new Promise((go) => setTimeout(go, 5))';
const dispatch = (data: string) =>
  `self.dispatchEvent(Object.assign(new Event('message'), { data: ${data} }))`;
const spinner = (turn: string) =>
  `export default async (_, task) => { ${wait}; task.progress(0); for (;;) { ${turn} } }`;
const everyFewMs = 'for (const end = Date.now() + 5; Date.now() < end; );';

/** These never stop, so their pause must fail. */
export const spinners: Readonly<Record<string, PausableJob>> = {
  'a loop after an await': { runtime: 'js', code: spinner('') },
  microtasks: { runtime: 'js', code: spinner('await null') },
  'a forged request': {
    runtime: 'js',
    code: spinner(`${dispatch(`{ t: 'pause' }`)}; ${everyFewMs}`),
  },
  'a forged proof (regained postMessage)': {
    runtime: 'js',
    page: unscrubbedPage,
    // It arrives while the relay waits for the real one.
    code: spinner(`for (const end = Date.now() + 70; Date.now() < end; );
      postMessage({ t: 'paused', token: '', memoryBytes: 0 }); for (;;);`),
  },
  'compiling on other threads': {
    runtime: 'js',
    code: `export default async (_, task) => {
      ${wait};
      // Makes the runtime lose track of the compilation.
      Object.prototype.get = () => {};
      try { WebAssembly.compile(Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0)).catch(() => {}); } catch {}
      delete Object.prototype.get;
      task.progress(0);
      for (;;) ${wait};
    }`,
  },
  'Python without its polls': {
    runtime: 'python',
    code: `
import pyodide_js
def run(item, task):
    pyodide_js.setInterruptBuffer(None)
    task.progress(0)
    while True: pass`,
  },
};

const yieldingWakers = {
  ...wakers,
  'resuming itself': `setInterval(() => { tick(); ${dispatch(`{ t: 'resume' }`)}; }, 5)`,
  'a listener for messages': `self.addEventListener('message', tick, true); tick()`,
  'a read': `(async () => { for (;;) { await task.read('a'); await new Promise(setTimeout); tick(); } })()`,
  'replaced built-ins': `for (const [owner, name] of [[Array.prototype, 'push'], [Array.prototype, 'shift'],
      [Map.prototype, 'get'], [Promise.prototype, 'then'], [Function.prototype, 'call']]) {
    const original = owner[name];
    owner[name] = function (...args) { tick(); return Reflect.apply(original, this, args); };
  }`,
};

export const wakerNames = Object.keys(yieldingWakers);

/** Pauses willingly, with every wake-up armed. Afterwards it returns when each one was called. */
export const lightSleeper: PausableJob = {
  runtime: 'js',
  shared: [{ role: 'data', path: 'a', bytes: [1] }],
  readMs: 20,
  code: `export default async (_, task) => {
    const ticks = {};
    const tickOf = (name) => () => void (ticks[name] ??= new Set()).add(Date.now());
    ${Object.entries(yieldingWakers)
      .map(([name, code]) => `{ const tick = tickOf('${name}'); ${code}; }`)
      .join('\n')}
    const offset = Date.now() - performance.now();
    while (Object.keys(ticks).length < ${wakerNames.length}) ${wait};
    task.progress(0);
    while (Date.now() - performance.now() < offset + 100) ${wait};
    return Object.entries(ticks).map(([name, times]) => [name, [...times]]);
  }`,
};
