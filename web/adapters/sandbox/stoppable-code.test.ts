import { expect, test } from 'vitest';
import { success } from '../../kernel/lib/outcome.ts';
import type { SandboxJob } from '../../kernel/protocol/sandbox/sandbox-types.ts';
import { asStoppable } from './stoppable-code.ts';

const plain = { runtime: 'js', code: 'export default (n) => n' } as SandboxJob;
const withWasm: Partial<SandboxJob>[] = [
  { runtime: 'python' },
  { runtime: 'wasi' },
  { code: new TextEncoder().encode('new WebAssembly.Module(bytes)') },
];

test.each(withWasm)('a browser that cannot stop WebAssembly refuses job %#', (changes) => {
  const job = { ...plain, ...changes };
  expect(asStoppable(job, false)).toMatchObject({ fault: { code: 'not-found' } });
  expect(asStoppable(job)).toEqual(success(job));
});

test("it runs other JavaScript without WebAssembly, and the user's own trial runs with it", () => {
  expect(asStoppable(plain, false)).toEqual(success({ ...plain, withoutWasm: true }));
  const trial: SandboxJob = { ...plain, runtime: 'python', isOwn: true };
  expect(asStoppable(trial, false)).toEqual(success(trial));
});
