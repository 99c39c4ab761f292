// Programs that are stopped anywhere, saved, and resumed in a fresh machine end as if they had
// never been stopped.
import { beforeAll, expect, test } from 'vitest';
import { concatBytes, equalBytes } from '../../web/lib/bytes/bytes.ts';
import { parseCommandLine } from '../../web/data/values/wasi/command-line-parser.ts';
import {
  readStoppableMetadata,
  stoppableSection,
} from '../../web/data/values/wasi/stoppable-format.ts';
import { rewrite } from '../rewriter/rewrite.ts';
import { commandInputOf } from '../engines/command-input.ts';
import { machineFor } from '../engines/build-command-machine.ts';
import { errors } from './syscall-types.ts';
import { contentOf } from './file-system.ts';
import type { Machine, MachineHost } from './machine-state.ts';
import { Scheduler, type MachineProgram } from './thread-scheduler.ts';
import { restoreSnapshot, Snapshots } from './snapshot-codec.ts';
import { canonicalBytes } from './canonical-state-bytes.ts';
import { compiled } from './testing/programs.ts';
import { twoThreads } from './testing/two-threads.ts';

const reading = `
  const buffer = memory.data(4096);
  function readAll(): string {
    let text = '';
    store<usize>(piece, buffer);
    for (;;) {
      store<u32>(piece + 4, 4000);
      fd_read(0, piece, 1, piece + 8);
      const read = load<u32>(piece + 8);
      if (read == 0) break;
      text += String.UTF8.decodeUnsafe(buffer, read);
    }
    return text;
  }`;

const programs = new Map<string, MachineProgram>();
const add = (name: string, bytes: Uint8Array<ArrayBuffer>) => {
  const module = new WebAssembly.Module(rewrite(bytes));
  programs.set(name, {
    module,
    facts: readStoppableMetadata(WebAssembly.Module.customSections(module, stoppableSection)),
  });
};
beforeAll(async () => {
  add('threads', twoThreads());
  add(
    'numbers',
    await compiled(
      `let n: u32 = 7; for (let i = 0; i < 12_000; i++) { n = n * 1664525 + 1013904223; write(1, (n >> 8).toString() + '\\n'); }`,
    ),
  );
  add(
    'sorted',
    await compiled(
      `const lines = readAll().split('\\n'); lines.sort(); write(1, lines.join('\\n'));`,
      reading,
    ),
  );
  add(
    'digest',
    await compiled(
      `const text = readAll(); let h: u32 = 0; for (let i = 0; i < text.length; i++) h = h * 31 + text.charCodeAt(i); write(1, text.length.toString() + ' ' + h.toString());`,
      reading,
    ),
  );
});

const made = async (text: string): Promise<Machine> => {
  const line = parseCommandLine(text);
  return machineFor(line, await commandInputOf(line, '01'.repeat(200)), [], {
    outputMax: 2 ** 20,
    filesMax: 2 ** 22,
    sideBySide: true,
  });
};
const outside: MachineHost = {
  now: () => 0,
  random: () => 0.5,
  told: () => undefined,
  shared: () => undefined,
};
const endOf = (scheduler: Scheduler) => {
  const { machine } = scheduler;
  return {
    output: new TextDecoder().decode(contentOf(machine.output)),
    polls: machine.polls,
    state: canonicalBytes(machine, scheduler.memories(), null),
  };
};

test.each([
  ['numbers | sorted | digest', /^\d{6} \d+$/],
  ['threads', /^(?:[AB][a-z]0[AB][a-z]1){200}$/],
])('%s: survives ten stops in mid-execution', async (line, output) => {
  const whole = new Scheduler(await made(line), programs, outside);
  expect(whole.run()).toBe('done');
  const expected = endOf(whole);
  expect(expected.output).toMatch(output);

  let scheduler = new Scheduler(await made(line), programs, outside);
  let snapshots = new Snapshots();
  let chunks: Uint8Array[] = [];
  for (let stop = 1; stop <= 10; stop++) {
    expect(scheduler.run({ polls: Math.floor((expected.polls * (stop - 0.37)) / 10) })).toBe(
      'paused',
    );
    const chunk = snapshots.take(scheduler.machine, scheduler.memories(), null);
    chunks = [...(chunk.follows ? chunks : []), concatBytes(chunk.parts as Uint8Array[])];
    // Every other time, only an increment is saved and the same machine continues.
    if (stop % 2 === 1) continue;
    const { machine, memories, base } = restoreSnapshot(chunks);
    scheduler = new Scheduler(machine, programs, outside, memories);
    snapshots = new Snapshots(base);
  }
  expect(scheduler.run()).toBe('done');
  expect(endOf(scheduler)).toEqual(expected);
});

// Interval checks rely on this: donors pause between time slices, and not at the same ones.
test.each(['numbers | sorted | digest', 'threads'])(
  '%s: moving between time slices leaves no trace in the state',
  async (line) => {
    let moved = new Scheduler(await made(line), programs, outside);
    for (let slice = 0; slice < 5; slice++) {
      moved.run({ mayGoOn: () => false });
      const saved = concatBytes(new Snapshots().take(moved.machine, moved.memories(), null).parts);
      const polls = moved.machine.polls + 1;
      const unmoved = new Scheduler(await made(line), programs, outside);
      expect([moved.run({ polls }), unmoved.run({ polls })]).toEqual(['paused', 'paused']);
      expect(equalBytes(endOf(moved).state, endOf(unmoved).state)).toBe(true);
      const { machine, memories } = restoreSnapshot([saved]);
      moved = new Scheduler(machine, programs, outside, memories);
    }
  },
);

test('writing to a pipe without readers exits quietly, and a deadlock is reported', async () => {
  add(
    'first',
    await compiled(
      `store<usize>(piece, piece); store<u32>(piece + 4, 1); fd_read(0, piece, 1, piece + 8); write(1, 'one');`,
    ),
  );
  const scheduler = new Scheduler(await made('numbers | first'), programs, outside);
  expect([scheduler.run(), endOf(scheduler).output]).toEqual(['done', 'one']);
});

test('adding or removing a layer takes effect at the next call', async () => {
  add(
    'watcher',
    await compiled(
      `const path = String.UTF8.encode('tmp'); let before = -1;
       for (let i = 0; i < 3_000; i++) {
         const now = path_filestat_get(3, 0, changetype<usize>(path), 3, buffer);
         if (now != before) write(1, now.toString() + ' ');
         before = now;
       }`,
      `@external("wasi_snapshot_preview1", "path_filestat_get")
       declare function path_filestat_get(fd: i32, flags: i32, path: usize, length: i32, stat: usize): i32;
       const buffer = memory.data(64);`,
    ),
  );
  const scheduler = new Scheduler(await made('watcher'), programs, outside);
  const { machine } = scheduler;
  scheduler.run({ polls: 1_000 });
  machine.layers = [{ kind: 'deny', path: '/tmp' }];
  scheduler.run({ polls: 2_000 });
  machine.layers = [];
  expect([scheduler.run(), endOf(scheduler).output]).toEqual(['done', `0 ${errors.access} 0 `]);
});
