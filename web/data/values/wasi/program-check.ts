// Checks that a file is a program that donors can run: a WebAssembly module with a `main`, built
// for WASI preview 1. It parses only the import and export sections, because a page may not
// compile. `sdk/runtimes/program-check.ts` checks before uploading, the engine
// (worker/engines/wasi.ts) before the first item.
import { machineModule, stoppableSection } from './stoppable-format.ts';

/** What programs may import: all of WASI preview 1. */
export const wasiFunctionNames = [
  'args_get',
  'args_sizes_get',
  'clock_res_get',
  'clock_time_get',
  'environ_get',
  'environ_sizes_get',
  'fd_advise',
  'fd_allocate',
  'fd_close',
  'fd_datasync',
  'fd_fdstat_get',
  'fd_fdstat_set_flags',
  'fd_fdstat_set_rights',
  'fd_filestat_get',
  'fd_filestat_set_size',
  'fd_filestat_set_times',
  'fd_pread',
  'fd_prestat_dir_name',
  'fd_prestat_get',
  'fd_pwrite',
  'fd_read',
  'fd_readdir',
  'fd_renumber',
  'fd_seek',
  'fd_sync',
  'fd_tell',
  'fd_write',
  'path_create_directory',
  'path_filestat_get',
  'path_filestat_set_times',
  'path_link',
  'path_open',
  'path_readlink',
  'path_remove_directory',
  'path_rename',
  'path_symlink',
  'path_unlink_file',
  'poll_oneoff',
  'proc_exit',
  'proc_raise',
  'random_get',
  'sched_yield',
  'sock_accept',
  'sock_recv',
  'sock_send',
  'sock_shutdown',
] as const;
export type WasiFunction = (typeof wasiFunctionNames)[number];
export const wasiModule = 'wasi_snapshot_preview1';

const threadSpawn = 'wasi.thread-spawn';
const supportedImports: ReadonlySet<string> = new Set([
  ...wasiFunctionNames.map((name) => `${wasiModule}.${name}`),
  threadSpawn,
]);
const functionKind = 0;
const memoryKind = 2;
const buildHint =
  'Build it for WASI preview 1: clang with wasi-libc, Rust for wasm32-wasip1, or Go with GOOS=wasip1.';

/**
 * Recognises the toolchain from the `module.name` of an unsupported import. The first match wins.
 */
const toolchainErrors: readonly (readonly [RegExp, string])[] = [
  [
    /^(?:wasix_.*|wasi_snapshot_preview1)\.sock_/,
    'needs the network, which is not available in the sandbox.',
  ],
  [
    /^wasi_unstable\./,
    'is built for a WASI older than preview 1. Rebuild it with a current compiler.',
  ],
  [
    /^(?:wbg|__wbindgen_.*|.*_bg\.js)\./,
    'is built with wasm-bindgen, for a web page. Build it as a program: cargo build --target wasm32-wasip1.',
  ],
  [
    /^(?:gojs|go)\./,
    'is built with GOOS=js, for a web page. Build it with GOOS=wasip1 GOARCH=wasm.',
  ],
  [
    /^env\.abort$/,
    'is built with AssemblyScript, for a web page. Build it for WASI, with --use abort=.',
  ],
  [
    /^(?:a|env)\.(?:[a-zA-Z$_]{1,2}|_?emscripten_.*|__syscall_.*|__cxa_.*|invoke_.*|_abort_js|_?_?asyncjs.*)$/,
    `is built with Emscripten, for a web page. ${buildHint}`,
  ],
];

/** An error message that follows the program's name; undefined if donors can run it. */
export function programError(bytes: Uint8Array): string | undefined {
  const read = new Reader(bytes);
  if (read.u32() !== 0x6d_73_61_00)
    return `is not a WebAssembly module. Programs for Linux, macOS or Windows do not run in a browser. ${buildHint}`;
  const version = read.u32();
  if (version === 0x1_00_0d)
    return `is a component (WASI preview 2), but only core modules are supported. ${buildHint}`;
  const exported = new Set<string>();
  while (read.at < bytes.length) {
    const section = read.byte();
    const end = read.leb() + read.at;
    if (!(end <= bytes.length)) return 'is truncated: the file is incomplete.';
    if (section === 2) {
      const error = importsIn(read)
        .map(errorOf)
        .find((one) => one !== undefined);
      if (error !== undefined) return error;
    }
    if (section === 7)
      for (let left = read.leb(); left > 0; left--) exported.add(exportedName(read));
    read.at = end;
  }
  if (!exported.has('_start'))
    return 'is a library: it has no main function to start. Build it as a program.';
  return exported.has('memory')
    ? undefined
    : 'does not export its memory. Build it so that it exports "memory", as compilers do by default.';
}

/**
 * Whether it uses threads with shared memory. Pages have no shared memory, so such a program runs
 * only in stoppable form (lib/wasi/stoppable-format.ts).
 */
export function isThreaded(bytes: Uint8Array): boolean {
  const read = new Reader(bytes, 8);
  while (read.at < bytes.length) {
    const section = read.byte();
    const end = read.leb() + read.at;
    if (section === 2)
      return importsIn(read).some(({ name, shared }) => shared || name === threadSpawn);
    read.at = end;
  }
  return false;
}

/** Whether it is already in stoppable form. */
export function isStoppable(bytes: Uint8Array): boolean {
  const read = new Reader(bytes, 8);
  while (read.at < bytes.length) {
    const section = read.byte();
    const end = read.leb() + read.at;
    if (section === 0 && read.text() === stoppableSection) return true;
    read.at = end;
  }
  return false;
}

/** An error message that follows the program's name. */
export const threadsNeedStoppableMessage =
  'is built with threads, so it must be made stoppable. That happens when the job is submitted, unless "checkpoints" is false.';

interface Import {
  /** `module.name`. */
  readonly name: string;
  readonly kind: number;
  /** A memory that threads share. */
  readonly shared: boolean;
}

/** Stops after the first import of a kind that no WASI program has. */
function importsIn(read: Reader): Import[] {
  const imports: Import[] = [];
  for (let left = read.leb(); left > 0; left--) {
    const module = read.text();
    const name = `${module}.${read.text()}`;
    const kind = read.byte();
    const flags = kind === memoryKind ? read.byte() : 0;
    read.leb();
    if ((flags & 1) === 1) read.leb();
    imports.push({ name, kind, shared: (flags & 2) === 2 });
    if (kind !== functionKind && kind !== memoryKind) break;
  }
  return imports;
}

function errorOf({ name, kind, shared }: Import): string | undefined {
  if (
    shared ||
    (kind === functionKind && (supportedImports.has(name) || name.startsWith(`${machineModule}.`)))
  )
    return undefined;
  const [, error] = toolchainErrors.find(([form]) => form.test(name)) ?? [];
  return (
    error ?? `imports "${name.slice(0, 80)}", which the sandbox does not provide. ${buildHint}`
  );
}

function exportedName(read: Reader): string {
  const name = read.text();
  read.byte();
  read.leb();
  return name;
}

/** Reads past the end return 0. */
class Reader {
  constructor(
    private readonly bytes: Uint8Array,
    public at = 0,
  ) {}
  byte(): number {
    return this.bytes[this.at++] ?? 0;
  }
  u32(): number {
    return this.byte() + this.byte() * 2 ** 8 + this.byte() * 2 ** 16 + this.byte() * 2 ** 24;
  }
  /** Unsigned LEB128. */
  leb(): number {
    let value = 0;
    for (let factor = 1; factor < 2 ** 35; factor *= 128) {
      const byte = this.byte();
      value += (byte % 128) * factor;
      if (byte < 128) break;
    }
    return value;
  }
  /** All relevant names are ASCII. */
  text(): string {
    const length = Math.min(this.leb(), 1_000_000);
    const from = this.at;
    this.at += length;
    return String.fromCharCode(...this.bytes.subarray(from, from + Math.min(length, 1_000)));
  }
}
