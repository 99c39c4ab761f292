// Every option of a job: its type, its bounds, its description, its flag and its field.
import * as v from 'valibot';
import { purposeLinkCharsMax, purposeLinkForm } from '../../protocol/jobs/validate-purpose.ts';
import { closeMax, closeMin } from '../../protocol/verification/rounded-values.ts';
import { runtimes } from '../../protocol/jobs/runtimes.ts';
import { isLocale, isTimeZone } from '../../data/values/local-settings.ts';
import * as limits from '../../protocol/limits.ts';
import { layersMax } from '../../protocol/jobs/layers.ts';
import {
  code,
  dataSchema,
  filesByName,
  inputs,
  type Inputs,
  type ObjectRef,
  type SharedData,
} from './data.ts';
import { explainLayers, layerSpecsSchema, type LayerSpec } from './layer-spec.ts';
import {
  anything,
  boolean,
  date,
  integer,
  isObject,
  oneOf,
  optionsError,
  parseNumber,
  secondsFlag,
  text,
  type Options,
  type OptionsOf,
} from './option.ts';
import {
  descriptorOf,
  runtimeOptions,
  runtimesWhere,
  takesOption,
  type Runtime,
} from './runtimes.ts';

export interface JobSpec {
  readonly name: string;
  /**
   * An ES module: `export default (item, task) => result`, async or not. For 'python' a module with
   * `def run(item, task):`, for 'wasi' a command line.
   */
  readonly code: string | ObjectRef;
  /** The runtime that runs the code. Default: 'js'. */
  readonly runtime?: Runtime;
  /**
   * Files that every item may read, by path: `await task.text('population.csv')`. Python and
   * compiled programs find them in their working directory.
   */
  readonly shared?: Readonly<Record<string, SharedData>>;
  /** Wheels for a Python job: Files or stored objects, under their own names. */
  readonly packages?: readonly (File | ObjectRef)[];
  /**
   * In a Python job, the files that each item writes in its working folder are stored with its
   * result, and the job's page offers them. The New job page always sets this.
   */
  readonly keepFiles?: boolean;
  /** The WebAssembly programs (WASI preview 1) that a command line calls, by name. */
  readonly programs?: Readonly<Record<string, SharedData>>;
  readonly inputs: Inputs;
  /**
   * More input may be appended until the job is closed. `inputs` may then be empty:
   * `{ items: [] }`.
   */
  readonly open?: boolean;
  /**
   * For a caller that waits for the results. Work is acknowledged before it is on disk, which is
   * faster. What a crash loses is computed again only while the caller is there.
   */
  readonly transient?: boolean;
  readonly args?: unknown;
  /**
   * An ES module: `export default (values, task) => value`. It gets all values in input order and
   * the job's args, and runs where the results are collected.
   */
  readonly reduce?: string;
  readonly signal?: AbortSignal;
  readonly expiresAt?: Date;
  /**
   * Whether the job may be removed before it expires, once a program has received its results.
   * Default: true, unless `expiresAt` is set.
   */
  readonly autoRelease?: boolean;
  /**
   * How many donors must agree on each result, up to 5. 'adaptive': two at first, then one, with
   * spot checks, once that donor's results have matched others' often enough. 'intervals': sampled
   * intervals of a long compiled program are repeated. 'audited': donors compute each item once,
   * and your own machine recomputes a random sample. 1: nothing is checked. Default: 'adaptive', or
   * 2 for an open job, in the public network of a site that others can reach; elsewhere 1.
   */
  readonly redundancy?: number | 'adaptive' | 'intervals' | 'audited';
  /**
   * With 'audited': a job with this share of wrong results passes less than 1 time in 20. Default:
   * 0.01, which takes a sample of 370.
   */
  readonly wrongMax?: number;
  /**
   * How results are compared, by one of these. `close`: numbers agree within this relative
   * tolerance. `module`: an ES module, `export default (a, b, task) => boolean`. `sameEngine`: only
   * browsers whose `Math` equals this one's compute. Default: byte by byte.
   */
  readonly compare?: {
    readonly close?: number;
    readonly module?: string;
    readonly sameEngine?: true;
  };
  readonly priority?: number;
  /**
   * What the job is for: a sentence or two, and an https link. Shown to the donors who compute it.
   */
  readonly purpose?: { readonly text: string; readonly link?: string };
  /**
   * Makes the job's random numbers repeatable: with the same seed, each item draws the same numbers
   * in every run. An integer or a string; `42` and `'42'` are the same seed. Default: every job
   * draws different numbers.
   */
  readonly seed?: number | string;
  /** The zone of local time: an IANA name, or an offset such as '+05:30'. Default: yours. */
  readonly timeZone?: string;
  /** The default locale of JavaScript's `Intl` and `toLocaleString`. Default: yours. */
  readonly locale?: string;
  /** How many items may fail before the job fails. Default: all of them. */
  readonly failuresMax?: number;
  /**
   * `itemMs`: the time limit of one item. `totalMs`: the limit on the processor time of all items
   * together; when it is reached, the job fails and keeps its results so far. `memoryMiB`: how
   * large a WebAssembly memory may grow; donors who allow less do not run the job.
   */
  readonly limits?: {
    readonly itemMs?: number;
    readonly totalMs?: number;
    readonly memoryMiB?: number;
  };
  /**
   * Whether items save their state with `task.checkpoint`. Default: true if the code calls it.
   * For a command line: whether its programs can be stopped at any instant. Default: true if an
   * item may take over a minute.
   */
  readonly checkpoints?: boolean;
  /** Layers that intercept a compiled program's access to files and the clock, outermost first. */
  readonly layers?: readonly LayerSpec[];
}

const checkedBy = ['adaptive', 'intervals', 'audited'] as const;

const dayMs = 86_400_000;
const lifeDaysMax = limits.jobLifeMsMax / dayMs;
const minutes = (msMax: number) => ({
  unit: 'min',
  scale: 60_000,
  expected: `a positive number of minutes, up to ${msMax / 60_000}`,
});

export const jobOptions = {
  name: {
    schema: v.pipe(v.string(), v.trim(), v.minLength(1), v.maxLength(limits.jobNameCharsMax)),
    expected: text(limits.jobNameCharsMax).expected,
    required: true,
    description: 'The display name.',
    flag: { usage: '--name <name>' },
    affectsResults: false,
  },
  code: {
    ...code,
    required: true,
    description: 'A module, or a command line for "wasi".',
    inPools: false,
  },
  runtime: {
    ...oneOf(runtimes),
    description: 'The runtime that runs the code. Default: js.',
    inPools: false,
  },
  inputs: {
    ...inputs,
    required: true,
    description: 'The items. The code runs once for each.',
    inPools: false,
  },
  open: {
    ...boolean,
    description: 'More input may be appended until the job is closed.',
    inPools: false,
  },
  transient: {
    ...boolean,
    description: 'Acknowledge work before it is on disk.',
    affectsResults: false,
    inPools: false,
  },
  args: { ...anything, description: 'task.args for every item.', inPools: false },
  reduce: {
    schema: v.string(),
    expected: 'the source of a module',
    description: 'A module that combines all results into one value.',
    inPools: false,
  },
  shared: { ...filesByName, description: 'Files that every item may read, by path.' },
  packages: {
    schema: v.array(dataSchema),
    expected: 'a list of wheels',
    description: 'Wheels for Python.',
  },
  keepFiles: {
    ...boolean,
    description: "Keep the files that Python code writes, for the job's page to offer.",
    inPools: false,
  },
  programs: {
    ...filesByName,
    description: 'The WebAssembly programs that a command line calls, by name.',
    inPools: false,
  },
  seed: {
    schema: v.union([
      integer(-Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER).schema,
      text(limits.seedCharsMax).schema,
    ]),
    expected: `a safe integer or ${text(limits.seedCharsMax).expected}`,
    description: 'With the same seed, each item draws the same random numbers in every run.',
    flag: { usage: '--seed <seed>' },
    field: {
      key: 'seed',
      label: 'Seed',
      placeholder: 'none',
      hint: 'An integer or text. The same seed gives the same random numbers in every run.',
    },
  },
  timeZone: {
    schema: v.pipe(v.string(), v.maxLength(limits.localSettingCharsMax), v.check(isTimeZone)),
    expected: 'a time zone such as "Europe/Berlin" or "+05:30"',
    description: 'The zone of local time. Default: yours.',
    flag: { usage: '--time-zone <zone>' },
    inPools: false,
  },
  locale: {
    schema: v.pipe(v.string(), v.maxLength(limits.localSettingCharsMax), v.check(isLocale)),
    expected: 'a locale such as "en-US"',
    description: "The locale of JavaScript's Intl and toLocaleString. Default: yours.",
    flag: { usage: '--locale <tag>' },
    inPools: false,
  },
  priority: {
    ...integer(-limits.priorityMax, limits.priorityMax),
    description: 'The priority among your own jobs. Default: 0.',
    flag: { usage: '--priority <n>', parse: parseNumber },
    affectsResults: false,
    field: {
      key: 'priority',
      label: 'Priority',
      placeholder: '0',
      hint: 'From -100 to 100. Among your own jobs, higher runs first.',
    },
  },
  failuresMax: {
    ...integer(0, limits.jobItemsMax),
    description: 'The job fails when more items than this have failed.',
    flag: { usage: '--failures-max <n>', parse: parseNumber },
    affectsResults: false,
    inPools: false,
    field: {
      key: 'failuresMax',
      label: 'Failure limit',
      unit: 'items',
      placeholder: 'none',
      hint: 'The job stops when more items than this have failed.',
    },
  },
  limits: {
    description: 'Resource limits.',
    fields: {
      itemMs: {
        ...integer(1, limits.itemMsMax),
        description: 'The time limit of one item, in milliseconds.',
        flag: secondsFlag(
          'item-seconds',
          limits.itemMsMax,
          'The time limit of one item. Default: 60.',
        ),
        field: {
          key: 'itemMinutes',
          label: 'Item timeout',
          ...minutes(limits.itemMsMax),
          placeholder: '1',
          hint: 'An item that takes longer fails and is retried elsewhere.',
        },
      },
      totalMs: {
        ...integer(1, limits.jobTotalMsMax),
        description: 'The processor time of all items together, in milliseconds.',
        flag: secondsFlag(
          'total-seconds',
          limits.jobTotalMsMax,
          'The processor time of all items together.',
        ),
        field: {
          key: 'totalMinutes',
          label: 'Time limit',
          ...minutes(limits.jobTotalMsMax),
          placeholder: 'none',
          hint: 'CPU time for the whole job. At the limit, the job ends with its results so far.',
        },
      },
      memoryMiB: {
        ...integer(1, limits.memoryMiBMax),
        description: `How large a WebAssembly memory may grow. An item or result may be a quarter of it. Default: ${limits.wasmMiBDefault}.`,
        flag: { usage: '--memory <MiB>', parse: parseNumber },
        field: {
          key: 'memoryMiB',
          label: 'Memory',
          unit: 'MiB',
          placeholder: String(limits.wasmMiBDefault),
          hint: 'The WebAssembly memory limit. Donors who allow less do not run the job.',
        },
      },
    },
    affectsResults: false,
  },
  redundancy: {
    schema: v.union([integer(1, limits.redundancyMax).schema, v.picklist(checkedBy)]),
    expected: `${integer(1, limits.redundancyMax).expected}, "adaptive", "intervals" or "audited"`,
    description:
      'How many donors must agree on each result, or "adaptive", "intervals" or "audited". 1 turns checking off. Default: checked in the public network of a site that others can reach.',
    flag: { usage: '--redundancy <n>', parse: parseNumber },
  },
  wrongMax: {
    schema: v.pipe(
      v.number(),
      v.minValue(limits.wrongMaxRange[0]),
      v.maxValue(limits.wrongMaxRange[1]),
    ),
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
    description:
      'Whether items save their state. Default: if the code calls task.checkpoint, or a program may run for over a minute.',
    flag: { usage: '--checkpoints' },
    inPools: false,
  },
  layers: {
    schema: layerSpecsSchema,
    explain: explainLayers,
    expected: `a list of at most ${layersMax} layers, such as { "kind": "deny", "path": "/data" }`,
    description: 'Layers that intercept the file access of compiled programs, outermost first.',
    flag: { usage: '--layers <json>', parse: JSON.parse },
    inPools: false,
  },
  purpose: {
    description: 'What the job is for. Donors see it.',
    fields: {
      text: {
        ...text(limits.purposeCharsMax),
        required: true,
        description: 'What the job is for.',
        flag: { usage: '--purpose <text>' },
      },
      link: {
        schema: v.pipe(v.string(), v.regex(purposeLinkForm), v.maxLength(purposeLinkCharsMax)),
        expected: 'a link that begins with https://',
        description: 'A page where donors can read more about the job.',
        flag: { usage: '--purpose-link <url>' },
      },
    },
    affectsResults: false,
  },
  autoRelease: {
    ...boolean,
    description: 'Received results may be removed early. Default: true, unless expiresAt is set.',
    affectsResults: false,
    inPools: false,
  },
  expiresAt: {
    ...date,
    description:
      'When the job and its results are deleted. Default: they stay for 14 days, and then while there is room.',
    flag: {
      usage: '--expires <date>',
      parse: (raw) => (/^\d{4}-/.test(raw) && Date.parse(raw) ? new Date(raw) : raw),
      expected: 'a date such as 2030-01-31',
    },
    affectsResults: false,
    field: {
      key: 'keepDays',
      label: 'Retention',
      unit: 'days',
      scale: dayMs,
      schema: integer(1, limits.jobLifeMsMax).schema,
      expected: `a positive number of days, up to ${lifeDaysMax}`,
      placeholder: String(limits.jobLifeMsDefault / dayMs),
      hint: `The job and its results are then deleted everywhere. ${lifeDaysMax} days at most. If this is empty, they stay for two weeks, and then while there is room.`,
    },
  },
} as const satisfies OptionsOf<Omit<JobSpec, 'signal'>>;

/** Jobs that differ only in these are the same job, and may share their results. */
export const schedulingOptions = Object.entries<Options[string]>(jobOptions)
  .filter(([, { affectsResults }]) => affectsResults === false)
  .map(([name]) => name);

/**
 * Returns the first error in a job's options, or undefined. The argument may come from untyped
 * code.
 */
export function jobSpecError(spec: JobSpec): string | undefined {
  if (!isObject(spec)) return 'A job must be an object: { name, code, inputs }.';
  const { signal: _, ...options } = spec;
  return optionsError(jobOptions, options) ?? runtimeError(spec) ?? checkingError(spec);
}

function runtimeError(spec: JobSpec): string | undefined {
  const option = runtimeOptions.find(
    (name) => spec[name] !== undefined && !takesOption(spec.runtime, name),
  );
  return (
    option &&
    `"${option}" needs the runtime ${runtimesWhere(({ options }) => options.includes(option)).join(' or ')}.`
  );
}

/**
 * How a job is checked among strangers. The caller of an open job acts on each result at once, and
 * 'adaptive' could later withdraw it, so there two donors always agree.
 */
export const defaultRedundancy = ({
  open,
}: {
  readonly open?: boolean | undefined;
}): 2 | 'adaptive' => (open === true ? 2 : 'adaptive');

function checkingError({
  redundancy,
  wrongMax,
  compare,
  runtime,
  checkpoints,
}: JobSpec): string | undefined {
  if (
    redundancy === 'intervals' &&
    (descriptorOf(runtime).checkpoints !== 'transparent' || checkpoints === false)
  )
    return 'The redundancy "intervals" is for compiled programs with checkpoints. Use "adaptive" for other jobs.';
  if (wrongMax !== undefined && redundancy !== 'audited')
    return '"wrongMax" needs the redundancy "audited".';
  if (compare === undefined) return undefined;
  if (redundancy === 'audited' && compare.module !== undefined)
    return 'An audit compares results exactly, or by "close" or "sameEngine".';
  if (redundancy === 1)
    return 'Results are compared only if several donors compute them: add the redundancy "adaptive".';
  if (redundancy === 'intervals')
    return 'Intervals are compared bit by bit, so leave out "compare".';
  const ways = Object.values(compare).filter((value) => value !== undefined);
  return ways.length === 1
    ? undefined
    : '"compare" must have exactly one of close, module and sameEngine.';
}
