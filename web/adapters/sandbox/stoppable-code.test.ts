import { expect, test } from 'vitest';
import { success } from '../../lib/outcome.ts';
import type { SandboxJob } from '../../protocol/sandbox/sandbox-types.ts';
import { asStoppable, type StopMethod, type WasmPolicy } from './stoppable-code.ts';

const policy = (method: StopMethod, isAllowed = true): WasmPolicy => ({
  stopMethod: async () => method,
  knownStopMethod: () => method,
  isAllowed: () => isAllowed,
});
const refused = { fault: { code: 'not-found' } };

const plain = { runtime: 'js', code: 'export default (n) => n' } as SandboxJob;
const withWasm: Partial<SandboxJob>[] = [
  { runtime: 'python' },
  { runtime: 'wasi' },
  { code: new TextEncoder().encode('new WebAssembly.Module(bytes)') },
];

test.each(withWasm)('job %# runs only as the browser can stop it', async (changes) => {
  const job = { ...plain, ...changes };
  expect(await asStoppable(job, policy('native'))).toEqual(success(job));
  expect(await asStoppable(job, policy('polls'))).toEqual(success({ ...job, wasm: 'polled' }));
  expect(await asStoppable(job, policy('none'))).toMatchObject(refused);
  expect(await asStoppable(job, policy('native', false))).toMatchObject(refused);
});

test('other JavaScript gets polls too, or no WebAssembly', async () => {
  expect(await asStoppable(plain, policy('polls'))).toMatchObject({ value: { wasm: 'polled' } });
  for (const without of [policy('none'), policy('polls', false)])
    expect(await asStoppable(plain, without)).toMatchObject({ value: { wasm: 'removed' } });
});

test("the user's own trial needs the self-test, but not the donor's permission", async () => {
  const trial: SandboxJob = { ...plain, runtime: 'python', isOwn: true };
  expect(await asStoppable(trial, policy('polls', false))).toMatchObject({
    value: { wasm: 'polled' },
  });
  expect(await asStoppable(trial, policy('none'))).toMatchObject(refused);
});
