import { beforeAll, expect, test } from 'vitest';
import { equalBytes } from '../../web/lib/bytes/bytes.ts';
import { parseCommandLine } from '../../web/data/values/wasi/command-line-parser.ts';
import {
  readStoppableMetadata,
  stoppableSection,
} from '../../web/data/values/wasi/stoppable-format.ts';
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import type { Layer } from '../../web/protocol/jobs/syscall-layer-types.ts';
import { rewrite } from '../rewriter/rewrite.ts';
import type { MachineProgram } from '../machine/thread-scheduler.ts';
import { CommandApp } from './command-app.ts';
import { contendersProgram, notesProgram } from './testing/line-programs.ts';

const programs = new Map<string, MachineProgram>();
beforeAll(async () => {
  for (const [name, bytes] of Object.entries({
    notes: await notesProgram(),
    contenders: contendersProgram(),
  })) {
    const module = new WebAssembly.Module(rewrite(bytes));
    programs.set(name, {
      module,
      facts: readStoppableMetadata(WebAssembly.Module.customSections(module, stoppableSection)),
    });
  }
});

const moment = (n: number) => ({ at: 1_000 * n, chance: String(n).padEnd(64, 'a') });

function opened(line: string, layers: readonly Layer[] = []) {
  const around = {
    read: () => Promise.reject(new Error('It has no files.')),
    shared: [],
    memoryMiB: 64,
  };
  const app = new CommandApp(around, parseCommandLine(line), programs, []);
  app.setLayers(layers);
  return {
    app,
    call: (text: unknown, n = 0) =>
      app.run({ kind: 'call', call: encodeValue(text), caller: '', place: 0, ...moment(n) }),
    save: async () => encodeValue(await app.run({ kind: 'save' })),
  };
}

test('replies with the output up to the next read, using the time of the call', async () => {
  const { call } = opened('notes');
  expect([await call('a'), await call('b\nc')]).toEqual(['1', '2\n3']);
  expect(await call('chance', 5)).toMatch(/^5000 \d+$/);
  await expect(call(7)).rejects.toThrow(/a line of text/);
});

test('a failed program reports why, and restarts with its files', async () => {
  const { call } = opened('notes');
  await call('a');
  await expect(call('crash')).rejects.toMatchObject({
    name: 'Exit code 3',
    message: 'As you wish.',
  });
  expect([await call('session'), await call('b')]).toEqual(['0', '2']);
});

test('a new version gets the files of the old one', async () => {
  const [old, next] = [opened('notes'), opened('notes --new')];
  await old.call('a');
  await next.app.run({
    kind: 'inherit',
    state: encodeValue(await old.app.run({ kind: 'retire', ...moment(1) })),
    ...moment(1),
  });
  expect([await next.call('session'), await next.call('b')]).toEqual(['0', '2']);
});

test('layers apply to its files, and a restored state gets new ones', async () => {
  const map: Layer = { kind: 'map', path: '/notes', to: '/tmp/kept' };
  const first = opened('notes', [{ kind: 'deny', path: '/tmp' }, map]);
  await first.call('a');
  const notesAfter = async (layers: readonly Layer[]) => {
    const { app, call } = opened('notes', layers);
    await app.run({ kind: 'restore', state: await first.save() });
    await call('b');
    const files = (await app.run({ kind: 'retire', ...moment(1) })) as [string, Uint8Array][];
    return new TextDecoder().decode(new Map(files).get('/tmp/kept'));
  };
  expect(await notesAfter([{ kind: 'deny', path: '/tmp' }, map])).toBe('a\nb\n');
  expect(await notesAfter([{ kind: 'deny', path: '/notes', only: 'write' }, map])).toBe('a\n');
});

test('two processes and threads that contend for a lock are in the same state after each call, also in a copy that was restored', async () => {
  const line = 'notes | contenders';
  const primary = opened(line);
  let replica = opened(line);
  const answers = new Set<unknown>();
  for (let n = 1; n <= 16; n++) {
    const text = n % 2 === 0 ? 'chance' : `note ${n}`;
    const answer = await primary.call(text, n);
    expect(await replica.call(text, n)).toBe(answer);
    answers.add(answer);
    const state = await replica.save();
    expect(equalBytes(state, await primary.save()), `after call ${n}`).toBe(true);
    if (n % 7 > 0) continue;
    replica = opened(line);
    await replica.app.run({ kind: 'restore', state });
  }
  expect(answers.size).toBeGreaterThan(12);
});
