// What the API and its front ends need to know about each runtime. The engines themselves are in
// worker/engines.
import { defaultRuntime, type Runtime } from '../../protocol/jobs/runtimes.ts';

export { defaultRuntime, type Runtime };

/** Runtimes whose code is source text. The others take a command line. */
export type SourceRuntime = Exclude<Runtime, 'wasi'>;

export interface RuntimeDescriptor {
  readonly label: string;
  /** Of source files, in lower case. A runtime without any takes a command line. */
  readonly extensions: readonly string[];
  /** The job options that only some runtimes take. */
  readonly options: readonly RuntimeOption[];
  /**
   * 'explicit': the code calls `task.checkpoint`. 'transparent': its programs are rewritten so that
   * they can be stopped.
   */
  readonly checkpoints: 'explicit' | 'transparent';
  /** The runtime of its reduce step. */
  readonly reducesIn: SourceRuntime;
  /** 'python': JSON is read as `json.loads` reads it, so that `2.0` stays a float. */
  readonly values: 'javascript' | 'python';
}

/** `packages` are Python wheels, `programs` WASI modules: other kinds need options of their own. */
export const runtimeOptions = ['packages', 'keepFiles', 'programs', 'layers'] as const;
export type RuntimeOption = (typeof runtimeOptions)[number];

export const runtimeRegistry: Readonly<Record<Runtime, RuntimeDescriptor>> = {
  js: {
    label: 'JavaScript',
    extensions: ['.js', '.mjs', '.cjs', '.ts', '.mts', '.cts'],
    options: [],
    checkpoints: 'explicit',
    reducesIn: 'js',
    values: 'javascript',
  },
  python: {
    label: 'Python',
    extensions: ['.py'],
    options: ['packages', 'keepFiles'],
    checkpoints: 'explicit',
    reducesIn: 'python',
    values: 'python',
  },
  wasi: {
    label: 'Compiled program',
    extensions: [],
    options: ['programs', 'layers'],
    checkpoints: 'transparent',
    reducesIn: 'js',
    values: 'javascript',
  },
};

export const descriptorOf = (runtime: Runtime = defaultRuntime): RuntimeDescriptor =>
  runtimeRegistry[runtime];

export const takesOption = (runtime: Runtime | undefined, option: RuntimeOption): boolean =>
  descriptorOf(runtime).options.includes(option);

export const takesSource = (runtime: Runtime): runtime is SourceRuntime =>
  descriptorOf(runtime).extensions.length > 0;

export const runtimesWhere = (matches: (descriptor: RuntimeDescriptor) => boolean): Runtime[] =>
  (Object.keys(runtimeRegistry) as Runtime[]).filter((runtime) =>
    matches(runtimeRegistry[runtime]),
  );

/** Undefined if no runtime claims the file's extension. */
export const runtimeOfFile = (name: string): SourceRuntime | undefined =>
  runtimesWhere(({ extensions }) =>
    extensions.some((extension) => name.toLowerCase().endsWith(extension)),
  ).find(takesSource);
