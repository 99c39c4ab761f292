// Runs a stoppable program without the machine, on a minimal WASI. At every stop it resumes in a
// fresh instance.
import {
  readStoppableMetadata,
  hiddenPages,
  machineModule,
  stoppableSection,
} from '../../../web/data/values/wasi/stoppable-format.ts';
import { wasiModule } from '../../../web/data/values/wasi/program-check.ts';

export interface RunWithStopsResult {
  readonly output: string;
  readonly stops: number;
  readonly memory: Uint8Array;
}

interface Instance {
  readonly memory: WebAssembly.Memory;
  readonly calls: Record<'_start' | 'asyncify_stop_unwind' | 'asyncify_stop_rewind', () => void> &
    Record<'asyncify_start_unwind' | 'asyncify_start_rewind', (header: number) => void>;
  readonly globals: readonly WebAssembly.Global[];
  readonly counter: WebAssembly.Global;
}

const pageBytes = 65_536;

/** `every`: the number of polls between stops. */
export function runWithStops(
  bytes: Uint8Array<ArrayBuffer>,
  every = Infinity,
  args: readonly string[] = [],
): RunWithStopsResult {
  const program = new WebAssembly.Module(bytes);
  const facts = readStoppableMetadata(WebAssembly.Module.customSections(program, stoppableSection));
  if (facts === undefined) throw new Error('The program is not stoppable.');
  const turn = Math.min(every, 2 ** 30);
  let output = '';
  let stops = 0;
  const stack: { is: 'in place' | 'leaving' | 'coming back' } = { is: 'in place' };
  let now: Instance;
  const view = () => new DataView(now.memory.buffer);
  const header = () => now.memory.buffer.byteLength - hiddenPages * pageBytes;
  const cString = (text: string) => new TextEncoder().encode(`${text}\0`);
  const wasi = {
    fd_write(fd: number, list: number, count: number, written: number): number {
      let total = 0;
      for (let at = list; at < list + 8 * count; at += 8) {
        const chunk = new Uint8Array(
          now.memory.buffer,
          view().getUint32(at, true),
          view().getUint32(at + 4, true),
        );
        if (fd === 1) output += new TextDecoder().decode(chunk);
        total += chunk.length;
      }
      view().setUint32(written, total, true);
      return 0;
    },
    args_sizes_get(count: number, size: number): number {
      view().setUint32(count, args.length, true);
      view().setUint32(
        size,
        args.map((arg) => cString(arg).length).reduce((a, b) => a + b, 0),
        true,
      );
      return 0;
    },
    args_get(list: number, at: number): number {
      for (const [place, arg] of args.entries()) {
        view().setUint32(list + 4 * place, at, true);
        new Uint8Array(now.memory.buffer).set(cString(arg), at);
        at += cString(arg).length;
      }
      return 0;
    },
    fd_fdstat_get: (_fd: number, at: number) => {
      new Uint8Array(now.memory.buffer).fill(0, at, at + 24).fill(2, at, at + 1);
      return 0;
    },
    proc_exit(code: number): void {
      throw new Error(`exit ${code}`);
    },
  };
  const poll = () => {
    if (stack.is === 'coming back') {
      stack.is = 'in place';
      now.calls.asyncify_stop_rewind();
      // When memory grows, the program sees pages that were hidden.
      new Uint8Array(now.memory.buffer).fill(0, header());
      now.counter.value = turn - 1;
      return;
    }
    stack.is = 'leaving';
    view().setUint32(header(), header() + 8, true);
    view().setUint32(header() + 4, now.memory.buffer.byteLength, true);
    now.calls.asyncify_start_unwind(header());
  };
  const absent = (name: string) => () => {
    if (name === 'fd_prestat_get') return 8;
    throw new Error(`${name} is not there.`);
  };
  const instance = (): Instance => {
    const functions = Object.fromEntries(
      WebAssembly.Module.imports(program)
        .filter(({ module }) => module === wasiModule)
        .map(({ name }) => [name, absent(name)]),
    );
    const { exports } = new WebAssembly.Instance(program, {
      [wasiModule]: { ...functions, ...wasi },
      [machineModule]: { poll },
    });
    return {
      memory: exports['memory'] as WebAssembly.Memory,
      calls: exports as unknown as Instance['calls'],
      globals: facts.globals.map((name) => exports[name] as WebAssembly.Global),
      counter: exports[facts.counter] as WebAssembly.Global,
    };
  };
  now = instance();
  now.counter.value = turn - 1;
  for (;;) {
    try {
      now.calls._start();
    } catch (thrown) {
      if (!(thrown instanceof Error && thrown.message === 'exit 0')) throw thrown;
      stack.is = 'in place';
    }
    if (stack.is !== 'leaving') break;
    now.calls.asyncify_stop_unwind();
    stops++;
    const before = now;
    now = instance();
    now.memory.grow((before.memory.buffer.byteLength - now.memory.buffer.byteLength) / pageBytes);
    new Uint8Array(now.memory.buffer).set(new Uint8Array(before.memory.buffer));
    for (const [place, global] of now.globals.entries())
      global.value = before.globals[place]!.value;
    stack.is = 'coming back';
    now.calls.asyncify_start_rewind(header());
  }
  return { output, stops, memory: new Uint8Array(now.memory.buffer, 0, header()) };
}
