// `lull map` and `lull run`.
import { jobOptions, type JobSpec } from '../../api/job-spec.ts';
import { flagHelpOf, optionsIn, UsageError, type CommandDefinition, type Invocation } from './definition.ts';
import { inputFlags, mapInput, runInput, tableFlags, type Input } from './input-flags.ts';
import { outputFlags, outputOf, type Form, type OutputOptions } from './output-flags.ts';
import { localFlag, siteFlags, siteOf, type OfSite } from './site-flags.ts';

export interface StartCommand extends OfSite, OutputOptions {
  /** 'map': `code` is the file of a module; 'run': it is a command line. */
  readonly kind: 'map' | 'run';
  readonly code: string;
  readonly input: Input;
  /** Those that need no file. */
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
  /** How many items to compute again with the user's own Python. */
  readonly crossCheck: number | undefined;
  readonly detach: boolean;
  readonly local: boolean;
}

export const sharedFlag = {
  '--shared <path>': 'A file or folder that the code may read by that path; <path>=<name> renames it. Repeatable.',
};
export const programFlag = {
  '--program <name=file>': 'Where a program is. Default: <name>.wasm in the working folder or on the PATH. Repeatable.',
};

const commonFlags = {
  Tables: tableFlags,
  Job: {
    ...sharedFlag,
    '--package <wheel>': 'A wheel for Python. Repeatable.',
    '--cross-check <n>': 'Compute n items of a Python job again with your own Python, and fail if a result differs.',
    ...programFlag,
    '--args <json>': 'task.args for every item.',
    '--reduce <module>': 'Print only what its default function makes of all values.',
    ...flagHelpOf(jobOptions),
    '--compare <module>': 'Its default function says whether two results agree.',
  },
  Output: { ...outputFlags, '--detach': 'Print the job id as soon as donors store the job, and exit.' },
  Site: { ...siteFlags, ...localFlag },
};

const behaviour = `Results go to standard output in input order. An item that failed or did not finish is null, or prints nothing if it is a program; \
standard error names it. With no site named and none running, the job is computed on this machine.

Ctrl-C prints the finished results and cancels the job. SIGTERM prints them and pauses it.`;

function commonOf(invocation: Invocation, form: Form): Omit<StartCommand, 'kind' | 'code' | 'input'> {
  const { flags, ignore } = invocation;
  const detach = flags.has('detach');
  if (detach) ignore(['local', 'out'], 'with --detach');
  const crossCheck = flags.last('cross-check');
  if (crossCheck !== undefined && !/^[1-9]\d{0,5}$/.test(crossCheck))
    throw new UsageError('--cross-check takes a number of items, such as 3.');
  if (crossCheck !== undefined && detach) throw new UsageError('--cross-check needs the results, so it cannot be used with --detach.');
  return {
    ...siteOf(invocation),
    ...outputOf(flags, form),
    options: optionsIn(jobOptions, flags),
    argsJson: flags.json('args'),
    reduce: flags.last('reduce'),
    compare: flags.last('compare'),
    shared: flags.all('shared'),
    packages: flags.all('package'),
    programs: flags.all('program'),
    crossCheck: crossCheck === undefined ? undefined : Number(crossCheck),
    detach,
    local: flags.has('local') && !detach,
  };
}

export const map: CommandDefinition<StartCommand> = {
  name: 'map',
  usage: '<module> [inputs]',
  summary: 'Run a JavaScript or Python function over many items',
  details: `The module's default function, or run(item, task) of a .py file, is called for each line of JSON in the inputs file or on standard \
input. What a JavaScript module imports goes with it, TypeScript and npm packages too. So do the modules beside a .py file, and the \
pure-Python packages of your environment (python3, or PYTHON). The default output is --json, or --csv with --table.

${behaviour}`,
  examples: [
    'lull map square.mjs --range 0..100',
    'lull map simulate.py --table sweep.csv > results.csv',
    'lull map count.mjs --files data/*.txt',
  ],
  flags: {
    Input: { '--lines': 'Each line is a text, not JSON.', '--files': 'Each further argument is a file, and an item.', ...inputFlags },
    ...commonFlags,
  },
  parse(invocation) {
    const [code, ...inputs] = invocation.words;
    if (code === undefined) throw new UsageError('Missing module: lull map job.mjs inputs.ndjson');
    const input = mapInput(inputs, invocation);
    return { kind: 'map', code, input, ...commonOf(invocation, invocation.flags.has('table') ? 'csv' : 'json') };
  },
};

export const run: CommandDefinition<StartCommand> = {
  name: 'run',
  usage: '<command> [::: argument ...] [:::: file]',
  summary: 'Run a program compiled to WebAssembly for each argument',
  details: `{} in the command is the argument: a file if it names one, otherwise a text. Without {} the argument is the program's standard input. \
"|", "<", ">" and ">>" work in the command. :::: reads arguments from a file, one per line; so does standard input. With several lists, each \
combination is an item: {1}, {2}. {name} is a column of --table. The default output is --stdout.

${behaviour}`,
  examples: [
    "lull run 'fasttree -nt {}' ::: alignments/*.fa > trees.nwk",
    "lull run 'simulate --rate {1} --size {2}' ::: 0.1 0.2 ::: 10 100",
  ],
  flags: { Input: inputFlags, ...commonFlags },
  parse(invocation) {
    const [code, more] = invocation.words;
    if (code === undefined) throw new UsageError("Missing command: lull run 'fasttree -nt {}' ::: alignments/*.fa");
    if (more !== undefined) throw new UsageError(`Unexpected argument "${more}": put the command in quotes, and its inputs after :::.`);
    return { kind: 'run', code, input: runInput(invocation), ...commonOf(invocation, 'stdout') };
  },
};
