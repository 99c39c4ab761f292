// Every option of a job: its type, its bounds, its description and its flag.
import * as v from 'valibot';
import { purposeLinkCharsMax, purposeLinkForm } from '../kernel/lib/purpose.ts';
import { closeMax, closeMin } from '../kernel/lib/rounded.ts';
import { runtimes } from '../kernel/lib/runtimes.ts';
import * as limits from '../kernel/limits.ts';
import { layersMax } from '../kernel/protocol/layers.ts';
import { code, dataSchema, filesByName, inputs, type Inputs, type ObjectRef, type SharedData } from './data.ts';
import { explainLayers, layerSpecsSchema, type LayerSpec } from './layer-spec.ts';
import {
  anything,
  boolean,
  date,
  integer,
  isObject,
  oneOf,
  optionsProblem,
  parseNumber,
  secondsFlag,
  text,
  type OptionsOf,
} from './option.ts';
import { descriptorOf, runtimeOptions, runtimesWhere, takesOption, type Runtime } from './runtimes.ts';

export interface JobSpec {
  readonly name: string;
  /**
   * An ES module: `export default (item, task) => result`, async or not. For 'python' a module with `def run(item, task):`, for 'wasi' a
   * command line.
   */
  readonly code: string | ObjectRef;
  /** What the code is written for. Default: 'js'. */
  readonly runtime?: Runtime;
  /**
   * Files that every item may read, by their path: `await task.text('population.csv')`. Python and programs find them in their working
   * folder.
   */
  readonly shared?: Readonly<Record<string, SharedData>>;
  /** Wheels for a Python job: Files or stored objects, under their own names. */
  readonly packages?: readonly (File | ObjectRef)[];
  /** What a command line runs: WebAssembly programs (WASI preview 1), by the name that it calls them. */
  readonly programs?: Readonly<Record<string, SharedData>>;
  readonly inputs: Inputs;
  /** More input may be appended until the job is closed. `inputs` may then be empty: `{ items: [] }`. */
  readonly open?: boolean;
  readonly args?: unknown;
  /**
   * An ES module: `export default (values, task) => value`. It gets all values in input order and the job's args, and runs where the
   * results are collected.
   */
  readonly reduce?: string;
  readonly signal?: AbortSignal;
  readonly expiresAt?: Date;
  /**
   * How many different people must agree on each result, up to 5. 'adaptive': two, and later on one whose answers have agreed with others'
   * often enough, with spot checks. 'intervals': samples of a long compiled program are repeated. 'audited': donors compute each item once,
   * and your own machine recomputes a random sample. Default: 1, and nothing is checked.
   */
  readonly redundancy?: number | 'adaptive' | 'intervals' | 'audited';
  /** With 'audited': a job with this share of wrong results passes less than 1 time in 20. Default: 0.01, which takes a sample of 370. */
  readonly wrongMax?: number;
  /**
   * How results are compared, by one of these. `close`: numbers agree within this relative tolerance. `module`: an ES module,
   * `export default (a, b, task) => boolean`. `sameEngine`: only browsers whose `Math` equals this one's compute. Default: byte by byte.
   */
  readonly compare?: { readonly close?: number; readonly module?: string; readonly sameEngine?: true };
  readonly priority?: number;
  /** What the job is for: a sentence or two, and an https link. It is shown to the people whose machines compute it. */
  readonly purpose?: { readonly text: string; readonly link?: string };
  /**
   * Makes the job's random numbers repeatable: with the same seed, each item draws the same numbers in every run. An integer or a string;
   * `42` and `'42'` are the same seed. Default: every job draws different numbers.
   */
  readonly seed?: number | string;
  /** How many items may fail before the job does. Default: all of them. */
  readonly failuresMax?: number;
  /**
   * `itemMs`: the longest that one item may take. `totalMs`: how much processor time all items together may take; after that the job ends
   * as failed, with the results it has. `memoryMiB`: how large a WebAssembly memory may grow; donors who allow less do not run the job.
   */
  readonly limits?: { readonly itemMs?: number; readonly totalMs?: number; readonly memoryMiB?: number };
  /**
   * Whether items save their state by `task.checkpoint`. Default: whether the code mentions it. For a command line: whether its programs can be stopped at any instant.
   * Default: where an item may take over a minute.
   */
  readonly checkpoints?: boolean;
  /** What stands between a compiled job's programs and the files and clock they find, outermost first. */
  readonly layers?: readonly LayerSpec[];
}

const checkedBy = ['adaptive', 'intervals', 'audited'] as const;

export const jobOptions = {
  name: {
    schema: v.pipe(v.string(), v.trim(), v.minLength(1), v.maxLength(limits.jobNameCharsMax)),
    expected: text(limits.jobNameCharsMax).expected,
    required: true,
    description: 'The name that people see.',
    flag: { usage: '--name <name>' },
  },
  code: { ...code, required: true, description: 'A module, or a command line for "wasi".' },
  runtime: { ...oneOf(runtimes), description: 'What the code is written for. Default: js.' },
  inputs: { ...inputs, required: true, description: 'The items. The code runs once for each.' },
  open: { ...boolean, description: 'More input may be appended until the job is closed.' },
  args: { ...anything, description: 'task.args for every item.' },
  reduce: { schema: v.string(), expected: 'the source of a module', description: 'A module that makes one value of all results.' },
  shared: { ...filesByName, description: 'Files that every item may read, by path.' },
  packages: { schema: v.array(dataSchema), expected: 'a list of wheels', description: 'Wheels for Python.' },
  programs: { ...filesByName, description: 'The WebAssembly programs that a command line calls, by name.' },
  seed: {
    schema: v.union([integer(-Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER).schema, text(limits.seedCharsMax).schema]),
    expected: `a safe integer or ${text(limits.seedCharsMax).expected}`,
    description: 'With the same seed, each item draws the same random numbers in every run.',
    flag: { usage: '--seed <seed>' },
  },
  priority: {
    ...integer(-limits.priorityMax, limits.priorityMax),
    description: 'Its priority among your own jobs. Default: 0.',
    flag: { usage: '--priority <n>', parse: parseNumber },
  },
  failuresMax: {
    ...integer(0, limits.jobItemsMax),
    description: 'The job fails when more items than this have failed.',
    flag: { usage: '--failures-max <n>', parse: parseNumber },
  },
  limits: {
    description: 'What the job may use.',
    fields: {
      itemMs: {
        ...integer(1, limits.itemMsMax),
        description: 'The time limit of one item, in milliseconds.',
        flag: secondsFlag('item-seconds', limits.itemMsMax, 'The time limit of one item. Default: 60.'),
      },
      totalMs: {
        ...integer(1, limits.jobTotalMsMax),
        description: 'The processor time of all items together, in milliseconds.',
        flag: secondsFlag('total-seconds', limits.jobTotalMsMax, 'The processor time of all items together.'),
      },
      memoryMiB: {
        ...integer(1, limits.memoryMiBMax),
        description: 'How large a WebAssembly memory may grow.',
        flag: { usage: '--memory <MiB>', parse: parseNumber },
      },
    },
  },
  redundancy: {
    schema: v.union([integer(1, limits.redundancyMax).schema, v.picklist(checkedBy)]),
    expected: `${integer(1, limits.redundancyMax).expected}, "adaptive", "intervals" or "audited"`,
    description: 'How many donors must agree on each result, or "adaptive", "intervals" or "audited". Default: 1.',
    flag: { usage: '--redundancy <n>', parse: parseNumber },
  },
  wrongMax: {
    schema: v.pipe(v.number(), v.minValue(limits.wrongMaxRange[0]), v.maxValue(limits.wrongMaxRange[1])),
    expected: `a number from ${limits.wrongMaxRange.join(' to ')}`,
    description: `The share of wrong results that an audit must detect. Default: ${limits.wrongMaxDefault}.`,
    flag: { usage: '--wrong-max <share>', parse: parseNumber },
  },
  compare: {
    description: 'How results are compared, by one of these. Default: byte by byte.',
    fields: {
      close: {
        schema: v.pipe(v.number(), v.minValue(closeMin), v.maxValue(closeMax)),
        expected: `a number from ${closeMin} to ${closeMax}`,
        description: 'Numbers agree within this relative tolerance, such as 1e-9.',
        flag: { usage: '--close <tolerance>', parse: parseNumber },
      },
      module: {
        schema: v.pipe(v.string(), v.regex(/\bexport\b/), v.maxLength(limits.comparatorCharsMax)),
        expected: `the source of an ES module of at most ${limits.comparatorCharsMax} characters`,
        description: 'An ES module: export default (a, b) => boolean.',
      },
      sameEngine: {
        schema: v.literal(true),
        expected: 'true',
        description: "Only browsers whose Math equals the submitter's compute the job.",
        flag: { usage: '--same-engine' },
      },
    },
  },
  checkpoints: {
    ...boolean,
    description: 'Whether items save their state. Default: if the code mentions checkpoints, or a program may run for over a minute.',
    flag: { usage: '--checkpoints' },
  },
  layers: {
    schema: layerSpecsSchema,
    explain: explainLayers,
    expected: `a list of at most ${layersMax} layers, such as { "kind": "deny", "path": "/data" }`,
    description: 'What stands between compiled programs and their files, outermost first.',
    flag: { usage: '--layers <json>', parse: JSON.parse },
  },
  purpose: {
    description: 'What the job is for. Donors see it.',
    fields: {
      text: { ...text(limits.purposeCharsMax), required: true, description: 'What the job is for.', flag: { usage: '--purpose <text>' } },
      link: {
        schema: v.pipe(v.string(), v.regex(purposeLinkForm), v.maxLength(purposeLinkCharsMax)),
        expected: 'a link that begins with https://',
        description: 'Where donors can read more about it.',
        flag: { usage: '--purpose-link <url>' },
      },
    },
  },
  expiresAt: {
    ...date,
    description: 'When the job and its results are deleted. Default: in 14 days.',
    flag: {
      usage: '--expires <date>',
      parse: (given) => (/^\d{4}-/.test(given) && Date.parse(given) ? new Date(given) : given),
      expected: 'a date such as 2030-01-31',
    },
  },
} as const satisfies OptionsOf<Omit<JobSpec, 'signal'>>;

/** What is wrong with a job's options; undefined if nothing is. Takes whatever a script gives, so the types may be wrong. */
export function jobSpecProblem(spec: JobSpec): string | undefined {
  if (!isObject(spec)) return 'A job is described by one object: { name, code, inputs }.';
  const { signal: _, ...options } = spec;
  return optionsProblem(jobOptions, options) ?? runtimeProblem(spec) ?? checkingProblem(spec);
}

function runtimeProblem(spec: JobSpec): string | undefined {
  const option = runtimeOptions.find((name) => spec[name] !== undefined && !takesOption(spec.runtime, name));
  return option && `"${option}" needs the runtime ${runtimesWhere(({ options }) => options.includes(option)).join(' or ')}.`;
}

function checkingProblem({ redundancy = 1, wrongMax, compare, runtime, checkpoints }: JobSpec): string | undefined {
  if (redundancy === 'intervals' && (descriptorOf(runtime).checkpoints !== 'transparent' || checkpoints === false))
    return 'The redundancy "intervals" is for compiled programs with checkpoints. Use "adaptive" for other jobs.';
  if (wrongMax !== undefined && redundancy !== 'audited') return '"wrongMax" needs the redundancy "audited".';
  if (compare === undefined) return undefined;
  if (redundancy === 'audited' && compare.module !== undefined) return 'An audit compares results exactly, or by "close" or "sameEngine".';
  if (redundancy === 1) return 'Results are compared only if several donors compute them: add the redundancy "adaptive".';
  if (redundancy === 'intervals') return 'Intervals are compared bit by bit, so leave out "compare".';
  const ways = Object.values(compare).filter((value) => value !== undefined);
  return ways.length === 1 ? undefined : '"compare" must have exactly one of close, module and sameEngine.';
}
