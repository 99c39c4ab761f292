// Defines `lull map` and `lull run`.
import { jobOptions, type JobSpec } from '../../client/api/job-spec.ts';
import { runtimeOfFile } from '../../client/api/runtimes.ts';
import {
  flagHelpOf,
  parseOptionFlags,
  UsageError,
  type CommandDefinition,
  type Invocation,
} from './definition.ts';
import {
  inputFlags,
  resultsFlags,
  parseMapInput,
  parseRunInput,
  tableFlags,
  type InputSpec,
} from './input-flags.ts';
import {
  outputFlags,
  parseOutputFlags,
  type OutputFormat,
  type OutputOptions,
} from './output-flags.ts';
import { hiddenParallelFlags, parallelFlags, refuseUnsupportedFlags } from './parallel-flags.ts';
import { localFlag, siteFlags, parseSiteFlags, type SiteFlagValues } from './site-flags.ts';

export interface SubmitCommand extends SiteFlagValues, OutputOptions {
  /** 'map': `code` is the file of a module; 'run': it is a command line. */
  readonly kind: 'map' | 'run';
  readonly code: string;
  /** The module's function, if it is not the default export. */
  readonly exportName?: string | undefined;
  readonly input: InputSpec;
  /** The options that do not require reading a file. */
  readonly options: Partial<Omit<JobSpec, 'code' | 'inputs'>>;
  readonly argsJson: string | undefined;
  readonly reduce: string | undefined;
  /** A file with a module that compares two results. */
  readonly compare: string | undefined;
  /** Each a path, or <path>=<name>. */
  readonly shared: readonly string[];
  readonly packages: readonly string[];
  /** Each a path, or <name>=<path>. */
  readonly programs: readonly string[];
  /** How many items to recompute with the user's own Python. */
  readonly crossCheck: number | undefined;
  readonly dryRun: boolean;
  readonly resume: boolean;
  readonly detach: boolean;
  readonly local: boolean;
}

export const sharedFlag = {
  '--shared <path>':
    'Share a file or folder with the code, under the same path; <path>=<name> renames it. Repeatable. Hidden files in a folder are left out.',
};
export const programFlag = {
  '--program <name=file>':
    'Path of a compiled program. Default: <name>.wasm in the working folder or on the PATH. Repeatable.',
};

const jobFlags = {
  '--resume':
    'Continue the job of an identical earlier command with --resume, and print all its results.',
  ...sharedFlag,
  '--package <wheel>':
    "Install a Python wheel for the job, or accept the site's major version of a package, as in 'pandas==3.*'. Repeatable.",
  '--cross-check <n>':
    'Recompute n items of a Python job with your local Python, and fail if a result differs.',
  ...programFlag,
  '--args <json>': 'Pass this value to every item as task.args.',
  '--reduce <module>':
    "Combine all values with the module's default function, and print only its result.",
  ...flagHelpOf(jobOptions),
  '--compare <module>': "Use the module's default function to decide whether two results agree.",
};

const commonFlags = {
  Tables: tableFlags,
  Job: jobFlags,
  Output: {
    ...outputFlags,
    '--detach': 'Print the job id as soon as donors store the job, and exit.',
  },
  Site: { ...siteFlags, ...localFlag },
};

const behaviour = `Results go to standard output in input order. A failed or unfinished item prints {"error": …} (nothing, for a compiled program), and \
is reported on standard error. If no site is specified or running, the job runs on this machine.

Ctrl-C prints the finished results and cancels the job, or pauses it with --resume or if they cannot all be written. SIGTERM prints them and pauses it.`;

function parseCommonFlags(
  invocation: Invocation,
  form: OutputFormat,
): Omit<SubmitCommand, 'kind' | 'code' | 'input'> {
  const { flags, ignore } = invocation;
  const detach = flags.has('detach');
  if (detach) ignore(['local', 'out'], 'with --detach');
  const crossCheck = flags.last('cross-check');
  if (crossCheck !== undefined && !/^[1-9]\d{0,5}$/.test(crossCheck))
    throw new UsageError('--cross-check must be a number of items, such as 3.');
  if (crossCheck !== undefined && detach)
    throw new UsageError('--cross-check needs the results, so it cannot be used with --detach.');
  if (flags.has('outputs')) {
    if (runtimeOfFile(invocation.words[0]!) !== 'python')
      throw new UsageError(
        '--outputs works only with Python jobs. For a compiled program, use --out.',
      );
    const other = ['reduce', 'cross-check'].find((name) => flags.has(name));
    if (other !== undefined) throw new UsageError(`--outputs cannot be used with --${other}.`);
  }
  return {
    ...parseSiteFlags(invocation),
    ...parseOutputFlags(flags, form),
    options: parseOptionFlags(jobOptions, flags),
    argsJson: flags.json('args'),
    reduce: flags.last('reduce'),
    compare: flags.last('compare'),
    shared: flags.all('shared'),
    packages: flags.all('package'),
    programs: flags.all('program'),
    crossCheck: crossCheck === undefined ? undefined : Number(crossCheck),
    dryRun: flags.has('dry-run'),
    resume: flags.has('resume'),
    detach,
    local: flags.has('local') && !detach,
  };
}

export const map: CommandDefinition<SubmitCommand> = {
  name: 'map',
  usage: '<module> [inputs]',
  summary: 'Run a JavaScript or Python function over many items',
  details: `The module's default function, or run(item, task) of a .py file, is called for each line of JSON in the inputs file or on standard \
input. A JavaScript module is bundled with its imports, including TypeScript and npm packages. A .py file is sent with the modules beside it, and the \
pure-Python packages of your environment (python3, or PYTHON). The default output is --json, or --csv with --table.

${behaviour}`,
  examples: [
    'lull map square.mjs --range 0..100',
    'lull map simulate.py --table sweep.csv > results.csv',
    'lull map count.mjs --files data/*.txt',
  ],
  flags: {
    Input: {
      '--lines': 'Read each line as a string, not as JSON.',
      '--files': 'Treat the inputs as files, one item per file.',
      ...inputFlags,
      ...resultsFlags,
    },
    ...commonFlags,
    Job: {
      '--export <name>': 'Call this function of a JavaScript module instead of its default one.',
      ...jobFlags,
    },
  },
  parse(invocation) {
    const [code, ...inputs] = invocation.words;
    if (code === undefined) throw new UsageError('Missing module: lull map job.mjs inputs.ndjson');
    const input = parseMapInput(inputs, invocation);
    return {
      kind: 'map',
      code,
      exportName: invocation.flags.last('export'),
      input,
      ...parseCommonFlags(invocation, invocation.flags.has('table') ? 'csv' : 'json'),
    };
  },
};

export const run: CommandDefinition<SubmitCommand> = {
  name: 'run',
  usage: '<command> [::: argument ...] [:::: file]',
  summary: 'Run a program compiled to WebAssembly for each argument',
  details: `{} in the command stands for the argument: a file if it names one, otherwise a string. Without {} the argument is the program's standard input. \
"|", "<", ">" and ">>" work in the command; other files that it writes need --out. :::: reads arguments from a file, one per line; so does standard input. With several lists, each \
combination is an item: {1}, {2}. :::+ and ::::+ pair a list with the one before. {name} is a column of --table. The default output is --stdout.

As in GNU parallel, {.} removes the extension, {/} the folder and {/.} both; {//} is the folder, and {#} the item's number. {2/.} applies to {2}.

${behaviour}`,
  examples: [
    "lull run 'fasttree -nt {}' ::: alignments/*.fa > trees.nwk",
    "lull run 'simulate --rate {1} --size {2}' ::: 0.1 0.2 ::: 10 100",
  ],
  flags: { Input: inputFlags, 'GNU parallel': parallelFlags, ...commonFlags },
  hiddenFlags: hiddenParallelFlags,
  parse(invocation) {
    refuseUnsupportedFlags(invocation.flags);
    invocation.ignore(['jobs'], 'on "lull run": donors decide how many items run at once');
    const [code, more] = invocation.words;
    if (code === undefined)
      throw new UsageError("Missing command: lull run 'fasttree -nt {}' ::: alignments/*.fa");
    if (more !== undefined)
      throw new UsageError(
        `Unexpected argument "${more}": put the command in quotes, and its inputs after :::.`,
      );
    return {
      kind: 'run',
      code,
      input: parseRunInput(invocation),
      ...parseCommonFlags(invocation, 'stdout'),
    };
  },
};
