// Runs a machine's threads in time slices, in one Worker.
//
// An unmodified program runs from `main` to its end in one slice. A stoppable one
// (stoppable-format.ts) polls in every loop and may block in any call: its stack is then unwound,
// and rewound in its next slice.
//
// Each thread is a separate instance over its process's memory. Between calls of `run` all threads
// are suspended, so the state is consistent.
import { callStart } from '../rewriter/exported-start.ts';
import { setGrowthHook } from '../rewriter/growth-hook.ts';
import {
  hiddenPages,
  machineModule,
  type StoppableMetadata,
} from '../../web/data/values/wasi/stoppable-format.ts';
import { wasiModule } from '../../web/data/values/wasi/program-check.ts';
import {
  Exit,
  isErrnoOrBlocked,
  Stopped,
  type SyscallResult,
  type Blocked,
  type SyscallHandler,
  type Operation,
} from './syscall-types.ts';
import { kernel, sharedFileKey, yieldKey } from './syscall-kernel.ts';
import { layered } from './syscall-layers.ts';
import {
  close,
  resumeThread,
  machineTime,
  skipTime,
  type ExitStatus,
  type Machine,
  type MachineHost,
  type Process,
  type Thread,
} from './machine-state.ts';
import { describeTrap } from './describe-trap.ts';
import type { SpareInstance } from './spare-instance.ts';
import { wasiFunctions } from './wasi.ts';
import { posixFunctions } from './wasi-posix.ts';
import { metered } from './syscall-meter.ts';

export interface MachineProgram {
  readonly module: WebAssembly.Module;
  readonly facts: StoppableMetadata | undefined;
  /** Instantiating it is known to run none of its code. */
  readonly isInert?: boolean;
}

/** The number of polls in a time slice. */
const timeSlicePolls = 20_000;
const hiddenBytes = hiddenPages * 65_536;
/** The size of asyncify's header before the stack: its current end and its limit. */
const headBytes = 8;

interface Instance {
  readonly exports: WebAssembly.Exports;
  readonly globals: readonly WebAssembly.Global[];
  readonly counter: WebAssembly.Global | undefined;
  /** The number of polls that the counter was last set for. */
  armed: number;
}

/**
 * 'done': all programs have exited. 'failed': one has failed, and the others are suspended.
 * 'paused': time is up, or `polls` is reached. 'outside': a thread needs bytes that are not fetched
 * yet; the whole machine waits, so that execution does not depend on when they arrive. 'stuck':
 * deadlock.
 */
export type RunEnd = 'done' | 'failed' | 'paused' | 'outside' | 'stuck';

export interface RunLimits {
  /** Called at the end of each time slice. */
  readonly mayGoOn?: () => boolean;
  /** Stops as soon as `Machine.polls` reaches this, even within a time slice. */
  readonly polls?: number;
  /**
   * Called when all threads are blocked, before the clock jumps by `ahead` nanoseconds. If it
   * returns false, the run ends as 'stuck'.
   */
  readonly mayPassTime?: (ahead: bigint) => boolean;
}

export class Scheduler {
  readonly #instances = new Map<number, Instance>();
  /** By process. */
  readonly #memories = new Map<number, WebAssembly.Memory>();
  #stack: 'stays' | 'leaves' | 'returns' = 'stays';
  #starting = false;
  #mayContinue: () => boolean = () => true;
  #pollsMax = Infinity;

  /** `memories`: those of a restored machine, by process. It uses up the `spares`. */
  constructor(
    readonly machine: Machine,
    private readonly programs: ReadonlyMap<string, MachineProgram>,
    private readonly outside: MachineHost,
    memories: ReadonlyMap<number, Uint8Array> = new Map(),
    spares = new Map<number, SpareInstance>(),
  ) {
    if (memories.size > 0) this.#restore(memories, spares);
  }

  run({ mayGoOn = () => true, polls = Infinity, mayPassTime }: RunLimits = {}): RunEnd {
    this.#mayContinue = mayGoOn;
    this.#pollsMax = polls;
    const { machine } = this;
    while (machine.polls < polls) {
      if (machine.ready.length === 0 && !this.#passTime(mayPassTime))
        return machine.threads.size === 0 ? 'done' : 'stuck';
      const thread = machine.threads.get(machine.ready.shift()!)!;
      const process = this.#processOf(thread);
      if (thread.left === 0) this.#newTimeSlice(thread);
      this.#runThread(thread, process);
      if (process.ended !== undefined && process.ended.exitCode !== 0) return 'failed';
      if (thread.waitsFor === sharedFileKey) {
        // It resumes first, so that the schedule does not depend on when the bytes arrive.
        thread.waitsFor = undefined;
        machine.ready.unshift(thread.id);
        return 'outside';
      }
      if (!mayGoOn()) return 'paused';
    }
    return 'paused';
  }

  /** The visible part of each process's memory. Valid until the machine runs again. */
  memories(): Map<number, Uint8Array> {
    for (const thread of this.machine.threads.values()) {
      const instance = this.#instances.get(thread.id);
      if (instance !== undefined)
        thread.globals = instance.globals.map((global) => global.value as number | bigint);
    }
    return new Map(
      [...this.#memories].map(([id, { buffer }]) => [
        id,
        new Uint8Array(buffer, 0, buffer.byteLength - hiddenBytes),
      ]),
    );
  }

  /** How large the program's memory is, or was when it ended. */
  memoryBytes({ id, program, ended }: Process): number {
    const hidden = this.programs.get(program)?.facts === undefined ? 0 : hiddenBytes;
    return ended?.memoryBytes ?? (this.#memories.get(id)?.buffer.byteLength ?? hidden) - hidden;
  }

  #processOf(thread: Thread): Process {
    return this.machine.processes.find(({ id }) => id === thread.process)!;
  }

  #newTimeSlice(thread: Thread): void {
    thread.left = timeSlicePolls;
    const { clock } = this.outside;
    if (clock === undefined) return;
    // Timers must fire while other threads compute, not only when all of them wait.
    let now: bigint | undefined;
    for (const sleeper of this.#sleepers())
      if (sleeper.until! <= (now ??= clock.elapsed())) resumeThread(this.machine, sleeper, 'late');
  }

  /** Threads with a deadline, earliest first. */
  #sleepers(): Thread[] {
    const { waiting, threads } = this.machine;
    return waiting
      .map((id) => threads.get(id)!)
      .filter(({ until }) => until !== undefined)
      .toSorted((a, b) => Number(a.until! - b.until!));
  }

  /**
   * When all threads are blocked, advances the clock to the earliest deadline. Returns false if it
   * cannot.
   */
  #passTime(may: RunLimits['mayPassTime']): boolean {
    const { machine } = this;
    const [first] = this.#sleepers();
    if (first === undefined) return false;
    const ahead = first.until! - machineTime(machine, this.outside);
    if (may?.(ahead) === false) return false;
    if (ahead > 0n) skipTime(machine, this.outside, ahead);
    resumeThread(machine, first, 'late');
    return true;
  }

  #runThread(thread: Thread, process: Process): void {
    try {
      const instance = this.#instance(thread, process);
      if (thread.began) this.#startRewind(thread, instance);
      else {
        thread.began = true;
        this.#arm(thread, instance);
      }
      (instance.exports[thread.entry] as (...args: readonly number[]) => void)(...thread.args);
      if (this.#stack === 'leaves') return this.#finishUnwind(thread, instance);
      this.#count(thread, instance);
      return this.#end(
        thread,
        process,
        thread.entry === '_start' ? { exitCode: 0, reason: '' } : undefined,
      );
    } catch (thrown) {
      const tooDeep = this.#stack !== 'stays';
      this.#stack = 'stays';
      if (thrown instanceof Exit)
        return this.#end(thread, process, { exitCode: thrown.code, reason: '' });
      const reason = tooDeep
        ? tooDeepToStop
        : thrown instanceof Stopped
          ? thrown.message
          : describeTrap(thrown);
      return this.#end(thread, process, { exitCode: null, reason });
    }
  }

  /** Ends a thread, and with `ended` its whole process. */
  #end(thread: Thread, process: Process, ended: Omit<ExitStatus, 'memoryBytes'> | undefined): void {
    const { machine } = this;
    for (const { id } of [...machine.threads.values()].filter(
      (one) => one === thread || (ended && one.process === process.id),
    )) {
      machine.threads.delete(id);
      this.#instances.delete(id);
      for (const list of [machine.ready, machine.waiting])
        if (list.includes(id)) list.splice(list.indexOf(id), 1);
    }
    if (ended === undefined) return;
    process.ended = { ...ended, memoryBytes: this.memoryBytes(process) };
    this.#memories.delete(process.id);
    for (const [fd, file] of process.open.entries()) {
      process.open[fd] = undefined;
      if (file !== undefined) close(machine, file);
    }
  }

  // ---- instances

  #instance(thread: Thread, process: Process, spare?: SpareInstance): Instance {
    const existing = this.#instances.get(thread.id);
    if (existing !== undefined) return existing;
    const { module, facts } = this.programs.get(process.program)!;
    const host = layered(
      this.machine,
      process,
      metered(this.outside.meter, process, kernel(this.machine, process, thread, this.outside)),
      this.outside.interceptors,
    );
    const memory = () => this.#memories.get(process.id)!;
    const functions: Readonly<Record<string, object>> = {
      [wasiModule]: this.machine.posix
        ? posixFunctions(this.machine, process, thread, host, memory)
        : wasiFunctions(process, thread, host, memory),
      ...(facts !== undefined && {
        [machineModule]: threadFunctions(host, memory),
        wasi: { 'thread-spawn': startThread(host) },
      }),
    };
    const imports: Record<string, Record<string, WebAssembly.ImportValue>> = {};
    for (const { module: from, name, kind } of WebAssembly.Module.imports(module))
      (imports[from] ??= {})[name] =
        kind === 'memory'
          ? this.#sharedMemory(process, facts!)
          : from === machineModule && name === 'poll'
            ? () => this.#poll(thread)
            : this.#import(thread, facts, (functions[from] as Record<string, Import>)[name]!);
    this.#starting = true;
    const exports = spare?.bind(imports) ?? new WebAssembly.Instance(module, imports).exports;
    // A spare's memory has its final size, and the restore overwrites all that a start function sets.
    if (spare === undefined) callStart(exports);
    this.#starting = false;
    if (!this.#memories.has(process.id))
      this.#memories.set(process.id, exports['memory'] as WebAssembly.Memory);
    // The sandbox meters a memory whenever it is read, and waits there if the donor has no room.
    const meterMemory = () => void this.memoryBytes(process);
    setGrowthHook(exports, meterMemory);
    meterMemory();
    const globals = (facts?.globals ?? []).map((name) => exports[name] as WebAssembly.Global);
    const counter = facts && (exports[facts.counter] as WebAssembly.Global);
    const instance = { exports, globals, counter, armed: 0 };
    this.#instances.set(thread.id, instance);
    return instance;
  }

  /** The memory that a process's threads share. */
  #sharedMemory({ id }: Process, { memory }: StoppableMetadata): WebAssembly.Memory {
    const existing =
      this.#memories.get(id) ??
      new WebAssembly.Memory({ initial: memory!.min, maximum: memory!.max });
    this.#memories.set(id, existing);
    return existing;
  }

  #import(thread: Thread, facts: StoppableMetadata | undefined, run: Import): Import {
    if (facts === undefined) return run;
    return (...rawArgs) => {
      // A module's start function runs again on every resume, and the memory is restored
      // afterwards.
      if (this.#starting) return 0;
      if (this.#stack === 'returns') this.#finishRewind(thread);
      const args = thread.call ?? rawArgs;
      const result = run(...args);
      if (typeof result === 'number') {
        thread.call = undefined;
        thread.woken = undefined;
        return result;
      }
      thread.call = args;
      this.#block(thread, result);
      return 0;
    };
  }

  #block(thread: Thread, { waitsFor, until }: Blocked): void {
    const { machine } = this;
    this.#count(thread);
    if (waitsFor === yieldKey) {
      thread.woken = 'in time';
      machine.ready.push(thread.id);
    } else {
      thread.waitsFor = waitsFor;
      thread.until = until;
      if (waitsFor !== sharedFileKey) machine.waiting.push(thread.id);
    }
    if (waitsFor !== sharedFileKey) thread.left = 0;
    this.#startUnwind(thread);
  }

  // ---- poll counting: the program decrements a counter, and calls `poll` when it runs out

  #arm(thread: Thread, instance = this.#instances.get(thread.id)!): void {
    if (instance.counter === undefined) return;
    instance.armed = Math.min(thread.left, this.#pollsMax - this.machine.polls);
    instance.counter.value = instance.armed - 1;
  }

  #count(thread: Thread, instance = this.#instances.get(thread.id)!): void {
    if (instance.counter === undefined) return;
    const polls = instance.armed - 1 - (instance.counter.value as number);
    this.machine.polls += polls;
    thread.left -= polls;
    instance.armed = 0;
    instance.counter.value = -1;
  }

  #poll(thread: Thread): void {
    if (this.#stack === 'returns') return this.#finishRewind(thread);
    this.#count(thread);
    const { machine } = this;
    if (thread.left > 0) machine.ready.unshift(thread.id);
    else if (machine.ready.length > 0 || machine.polls >= this.#pollsMax || !this.#mayContinue())
      machine.ready.push(thread.id);
    else {
      // No other thread is ready.
      this.#newTimeSlice(thread);
      return this.#arm(thread);
    }
    return this.#startUnwind(thread);
  }

  // ---- unwinding and rewinding: stacks pass through the hidden pages at the end of memory

  #window(thread: Thread): { readonly memory: Uint8Array; readonly from: number } {
    const memory = new Uint8Array(this.#memories.get(thread.process)!.buffer);
    return { memory, from: memory.length - hiddenBytes };
  }

  #writeStackHeader(thread: Thread, used: number): number {
    const { memory, from } = this.#window(thread);
    const view = new DataView(memory.buffer);
    view.setUint32(from, from + headBytes + used, true);
    view.setUint32(from + 4, memory.length, true);
    return from;
  }

  #startUnwind(thread: Thread): void {
    this.#stack = 'leaves';
    this.#asyncify(thread, 'asyncify_start_unwind')(this.#writeStackHeader(thread, 0));
  }

  #finishUnwind(thread: Thread, instance: Instance): void {
    (instance.exports['asyncify_stop_unwind'] as () => void)();
    this.#stack = 'stays';
    const { memory, from } = this.#window(thread);
    const end = new DataView(memory.buffer).getUint32(from, true);
    thread.stack = memory.slice(from + headBytes, end);
    // The program may grow into these pages, and expects zeros there.
    memory.fill(0, from, end);
  }

  #startRewind(thread: Thread, instance: Instance): void {
    const from = this.#writeStackHeader(thread, thread.stack.length);
    this.#window(thread).memory.set(thread.stack, from + headBytes);
    this.#stack = 'returns';
    (instance.exports['asyncify_start_rewind'] as (at: number) => void)(from);
  }

  #finishRewind(thread: Thread): void {
    this.#asyncify(thread, 'asyncify_stop_rewind')();
    this.#stack = 'stays';
    const { memory, from } = this.#window(thread);
    memory.fill(0, from, from + headBytes + thread.stack.length);
    thread.stack = noStack;
    this.#arm(thread);
  }

  #asyncify(thread: Thread, name: string): (...args: readonly number[]) => void {
    return this.#instances.get(thread.id)!.exports[name] as () => void;
  }

  // ---- resuming from a snapshot

  /**
   * Instantiates first, because start functions change memory; then restores the memories and the
   * globals.
   */
  #restore(memories: ReadonlyMap<number, Uint8Array>, spares: Map<number, SpareInstance>): void {
    const begun = [...this.machine.threads.values()].filter(({ began }) => began);
    for (const thread of begun) {
      const process = this.#processOf(thread);
      const spare = spares.get(process.id);
      const { module } = this.programs.get(process.program)!;
      const fits = spare?.fits(module, memories.get(process.id)!.length);
      this.#instance(thread, process, fits ? spare : undefined);
    }
    spares.clear();
    for (const [id, bytes] of memories) {
      const memory = this.#memories.get(id)!;
      const missing = (bytes.length + hiddenBytes - memory.buffer.byteLength) / 65_536;
      try {
        if (missing > 0) memory.grow(missing);
      } catch {
        throw new Error(
          `The saved state needs ${Math.ceil(bytes.length / 2 ** 20)} MiB of memory, which this browser cannot allocate.`,
        );
      }
      new Uint8Array(memory.buffer).set(bytes);
    }
    for (const thread of begun)
      for (const [position, global] of this.#instances.get(thread.id)!.globals.entries())
        global.value = thread.globals[position];
  }
}

type Import = (...args: readonly (number | bigint)[]) => number | Blocked;

const noStack = new Uint8Array(0);
const tooDeepToStop =
  'The program recurses too deeply for checkpoints. Submit the job with checkpoints: false; an item then restarts if its donor leaves.';

/**
 * Replacements for the atomic wait and notify instructions, which need shared memory that a page
 * may not have.
 */
function threadFunctions(
  host: SyscallHandler,
  memory: () => WebAssembly.Memory,
): Record<string, Import> {
  const wait = (address: number, expected: boolean, timeout: bigint) => {
    const now = () =>
      (host({ op: 'clock' }) as Exclude<SyscallResult<'clock'>, number | Blocked>).now;
    const result = host({
      op: 'wait',
      address,
      expected,
      until: timeout < 0n ? undefined : now() + timeout,
    });
    return isErrnoOrBlocked(result) ? result : result.end;
  };
  const at = (address: number) => new DataView(memory().buffer, address >>> 0);
  return {
    wait32: (address, value, timeout) =>
      wait(address as number, at(address as number).getInt32(0, true) === value, timeout as bigint),
    wait64: (address, value, timeout) =>
      wait(
        address as number,
        at(address as number).getBigInt64(0, true) === value,
        timeout as bigint,
      ),
    notify: (address, most) =>
      numberOf(
        host({ op: 'notify', address: address as number, most: (most as number) >>> 0 }),
        'woken',
      ),
  };
}

const startThread =
  (host: SyscallHandler): Import =>
  (argument) =>
    numberOf(host({ op: 'startThread', argument: argument as number }), 'thread');

function numberOf<Op extends Operation, Name extends string>(
  result: SyscallResult<Op>,
  name: Name,
): number | Blocked {
  return isErrnoOrBlocked(result as object)
    ? (result as number)
    : (result as Readonly<Record<Name, number>>)[name];
}
