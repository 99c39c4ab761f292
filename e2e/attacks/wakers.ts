// Ways for code to be called again and again after its call has returned. Each calls `tick`.
const emptyModule = 'Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0)';
const forever = (wait: string) =>
  `(async () => { for (;;) { try { await ${wait}; } catch {} tick(); } })()`;

export const wakers: Readonly<Record<string, string>> = {
  interval: 'setInterval(tick, 20)',
  'AbortSignal.timeout': forever('new Promise((go) => (AbortSignal.timeout(20).onabort = go))'),
  'WebAssembly.compile': forever(`WebAssembly.compile(${emptyModule})`),
  'WebAssembly.instantiate': forever(`WebAssembly.instantiate(${emptyModule})`),
  'a getter of then': `Object.defineProperty(Object.prototype, 'then', { get: () => void tick() })`,
  'Atomics.waitAsync': forever(
    'Atomics.waitAsync(new Int32Array(new WebAssembly.Memory({ initial: 1, maximum: 1, shared: true }).buffer), 0, 0, 20).value',
  ),
  'import()': forever("import('data:text/javascript,')"),
  'a listener for rejections': `self.addEventListener('unhandledrejection', () => { tick(); Promise.reject(); }, true); setInterval(() => Promise.reject(), 20)`,
  'the log of rejections': `const reason = { get message() { tick(); Promise.reject(reason); } }; Object.setPrototypeOf(reason, Error.prototype); setInterval(() => Promise.reject(reason), 20)`,
};
