// Opens the WASI engine in the test's own thread, with one program called `tool`.
import type { Program, EngineContext } from '../engine.ts';
import engine from '../wasi.ts';

export function openCommand(
  bytes: Uint8Array,
  overrides: Partial<EngineContext> = {},
  role: 'program' | 'stoppable' = 'program',
): Promise<Program> {
  return engine.open({
    ...{ url: '', code: 'tool', memoryMiB: 64, epochMs: 1.8e12, seed: '3c'.repeat(32), app: false },
    shared: [{ role, path: 'tool', bytes: bytes.length }],
    read: async () => new Uint8Array(bytes),
    asset: () => Promise.reject(new Error('The WASI engine has no assets.')),
    log: () => undefined,
    elapsed: () => performance.now(),
    nextTurn: async () => undefined,
    ...overrides,
  });
}
