// Calls a machine's WASI functions directly, as a program would.
import type { WasiFunction } from '../../../web/data/values/wasi/program-check.ts';
import { ItemClock } from '../../item/clock.ts';
import type { Interceptors } from '../interceptor-types.ts';
import { kernel } from '../syscall-kernel.ts';
import { layered } from '../syscall-layers.ts';
import {
  addProcess,
  makeMachine,
  newFile,
  openEntry,
  type Machine,
  type MachineOptions,
} from '../machine-state.ts';
import { restoreSnapshot } from '../snapshot-codec.ts';
import { posixFunctions } from '../wasi-posix.ts';
import { canonicalBytes } from '../canonical-state-bytes.ts';

/** Addresses: where a call returns its value, an I/O vector, and the buffer that it points to. */
export const [result, vector, buffer] = [0, 64, 128];
const strings = 4_096;

export class Syscalls {
  machine: Machine;
  readonly #memory = new WebAssembly.Memory({ initial: 1 });
  readonly bytes = Buffer.from(this.#memory.buffer);
  #functions: Record<WasiFunction, unknown>;

  constructor(
    options: Partial<MachineOptions> = {},
    private readonly interceptors?: Interceptors,
  ) {
    const machine = makeMachine({
      posix: true,
      outputMax: 2 ** 20,
      filesMax: 2 ** 20,
      sideBySide: false,
      ...options,
    });
    const stdin = openEntry(newFile(machine, new Uint8Array(0), true), '/dev/stdin');
    addProcess(machine, {
      program: 'x',
      args: [],
      environment: [],
      stdin,
      stdout: openEntry(machine.output, '/dev/stdout', { writes: true }),
    });
    this.machine = machine;
    this.#functions = this.#link();
  }

  /** Returns the error number. A string is passed as pointer and length. */
  call(name: WasiFunction, ...args: readonly (number | bigint | string)[]): number {
    const raw = args.flatMap((arg, i) =>
      typeof arg === 'string'
        ? [strings * (i + 1), this.bytes.write(arg, strings * (i + 1))]
        : [arg],
    );
    return (this.#functions[name] as (...args: unknown[]) => number)(...raw);
  }

  get value(): number {
    return this.bytes.readUInt32LE(result);
  }

  /** Fills the buffer, and returns the I/O vector and its length. */
  io(text: string): [number, number] {
    this.bytes.writeUInt32LE(buffer, vector);
    this.bytes.writeUInt32LE(this.bytes.write(text, buffer), vector + 4);
    return [vector, 1];
  }

  /** Continues from a snapshot. */
  migrate(): void {
    this.machine = restoreSnapshot([canonicalBytes(this.machine, new Map(), null)]).machine;
    this.#functions = this.#link();
  }

  #link() {
    const { machine } = this;
    const [process, thread] = [machine.processes[0]!, [...machine.threads.values()][0]!];
    const clock = new ItemClock({ seed: '0'.repeat(64), epochMs: 1.8e12, elapsed: () => 0 }, 0);
    const outside = {
      clock,
      now: () => 0,
      random: () => 0.5,
      told: () => undefined,
      shared: () => undefined,
    };
    return posixFunctions(
      machine,
      process,
      thread,
      layered(machine, process, kernel(machine, process, thread, outside), this.interceptors),
      () => this.#memory,
    );
  }
}
