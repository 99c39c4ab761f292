// What was asked for on the command line, as data. usage.txt tells people; `start` and `operator` are the server's (signaling/arguments.ts).
import { parseArgs } from 'node:util';
import { separatorNames, separators } from '../text/separators.ts';
import type { ColumnType, TableOptions } from '../text/table-options.ts';
import { seedCharsMax } from '../kernel/limits.ts';
import type { UsageOptions } from '../sdk/usage-types.ts';
import { appCommandOf, type AppCommand } from './app-arguments.ts';
import { siteOf, UsageError, validJson, wholeOf } from './argument-values.ts';

export { UsageError };

export interface OfSite {
  readonly url: string;
  /** undefined: the usual place. */
  readonly identityFile: string | undefined;
  readonly quiet: boolean;
}

/** How results are written: values, or whole results, one a line; as a table; what programs print. */
export type Form = (typeof forms)[number];
const forms = ['json', 'full', 'csv', 'stdout'] as const;

/** Arguments for a command: written where they are, or one a line of a file. */
export type Arguments = { readonly words: readonly string[] } | { readonly file: string };

export type Input =
  /** '-': standard input. 'arguments' are texts, and files where there is one of that name. */
  | { readonly lines: string; readonly are: 'json' | 'texts' | 'arguments' }
  | { readonly range: readonly [first: number, end: number] }
  /** '-': standard input. */
  | { readonly table: string; readonly options: TableOptions }
  | { readonly files: readonly string[] }
  /** One of each, in every combination. */
  | { readonly lists: readonly Arguments[] };

/** Begins a job. */
export interface StartCommand extends OfSite {
  /** 'map': `code` is the file of a module; 'run': it is a command line. */
  readonly kind: 'map' | 'run';
  readonly code: string;
  readonly input: Input;
  readonly form: Form;
  readonly formulaGuard: boolean;
  readonly name: string | undefined;
  readonly argsJson: string | undefined;
  readonly reduce: string | undefined;
  /** Each a path, or <path>=<name>. */
  readonly shared: readonly string[];
  readonly packages: readonly string[];
  /** Each a path, or <name>=<path>. */
  readonly programs: readonly string[];
  /** Where the files go that programs write. */
  readonly out: string | undefined;
  readonly itemMs: number | undefined;
  readonly memoryMiB: number | undefined;
  readonly failuresMax: number | undefined;
  readonly seed: string | undefined;
  readonly priority: number | undefined;
  readonly redundancy: number | 'adaptive' | 'intervals' | undefined;
  readonly close: number | undefined;
  /** A file with a module that compares two results. */
  readonly compare: string | undefined;
  readonly sameEngine: boolean;
  readonly detach: boolean;
}

export interface JobCommand extends OfSite {
  readonly kind: 'status' | 'results' | 'logs' | 'pause' | 'resume' | 'cancel';
  readonly id: string;
  readonly form: Form;
  readonly formulaGuard: boolean;
  /** Only what the job's reduce step makes of all values. */
  readonly reduced: boolean;
  /** Prints the results that exist, without waiting for the rest. */
  readonly partial: boolean;
  readonly out: string | undefined;
}

export interface UsageCommand extends OfSite {
  readonly kind: 'usage';
  readonly options: UsageOptions;
  readonly form: 'table' | 'csv' | 'json';
}

export interface DonorsCommand {
  readonly kind: 'donors';
  readonly url: string;
  readonly count: number;
  /** Of each. */
  readonly cores: number;
}

export interface GatewayCommand {
  readonly kind: 'gateway';
  readonly url: string;
  readonly identityFile: string | undefined;
  readonly host: string;
  /** 0: any that is free. */
  readonly port: number;
  /** Ends when standard input does: whoever started it is gone then. */
  readonly attached: boolean;
}

export interface PrepareCommand {
  readonly kind: 'prepare';
  readonly from: string;
  readonly to: string;
}

/** Each is a browser. */
const donorsMax = 64;

const idForm = /^[0-9a-f]{64}$/;

export type Values = ReturnType<typeof parsed>['values'];

/** @throws UsageError */
export function commandOf(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): AppCommand | StartCommand | JobCommand | UsageCommand | DonorsCommand | GatewayCommand | PrepareCommand {
  // What is behind them may look like an option.
  const lists = argv.findIndex((word) => /^:{3,4}$/.test(word));
  const { values, positionals } = parsed(lists < 0 ? argv : argv.slice(0, lists));
  const [kind, ...rest] = positionals;
  if (lists >= 0 && kind !== 'run') throw new UsageError('::: is for "lull run"; "lull map" takes files with --files.');
  const ofSite = {
    url: siteOf(values.url ?? env['LULL_URL'] ?? 'http://localhost:8787'),
    identityFile: values.identity ?? env['LULL_IDENTITY'],
    quiet: values.quiet === true,
  };
  switch (kind) {
    case 'map': {
      const [code, ...inputs] = rest;
      if (code === undefined) throw new UsageError('Which module? lull map job.mjs inputs.ndjson');
      return {
        ...ofSite,
        kind,
        code,
        input: mapInput(inputs, values),
        ...jobOptions(values),
        form: formOf(values, values.table === undefined ? 'json' : 'csv'),
      };
    }
    case 'run': {
      const [code, more] = rest;
      if (code === undefined) throw new UsageError("Which command? lull run 'fasttree -nt {}' ::: alignments/*.fa");
      if (more !== undefined)
        throw new UsageError(`The command is one argument, in quotes: what is "${more}"? What it is run for stands behind :::.`);
      const input = runInput(lists < 0 ? [] : argv.slice(lists), values);
      return { ...ofSite, kind, code, input, ...jobOptions(values), form: formOf(values, 'stdout') };
    }
    case 'status':
    case 'results':
    case 'logs':
    case 'pause':
    case 'resume':
    case 'cancel': {
      const [id, more] = rest;
      if (id === undefined || more !== undefined || !idForm.test(id))
        throw new UsageError(`lull ${kind} <id>: the id of one job has 64 hex digits.`);
      return {
        ...ofSite,
        kind,
        id,
        form: formOf(values, 'json'),
        formulaGuard: values['no-formula-guard'] !== true,
        reduced: values.reduced === true,
        partial: values.partial === true,
        out: values.out,
      };
    }
    case 'usage': {
      const [of, more] = rest;
      if (more !== undefined || (of !== undefined && !idForm.test(of)))
        throw new UsageError('lull usage [<id>]: the id of one job or app has 64 hex digits.');
      const { by, month, team: teams } = values;
      const form = formOf(values, 'stdout');
      const options = { of, by: by as UsageOptions['by'], month, teams, files: values.files };
      return { ...ofSite, kind, options, form: form === 'csv' || form === 'json' ? form : 'table' };
    }
    case 'host':
    case 'call':
    case 'apps':
      return appCommandOf(kind, rest, values, ofSite, env);
    case 'donors': {
      const [count = '3', more] = rest;
      if (more !== undefined) throw new UsageError(`How many donors? lull donors 3, not "${rest.join(' ')}".`);
      return {
        kind,
        url: ofSite.url,
        count: wholeOf('The number of donors', count, 1, donorsMax),
        cores: wholeOf('--cores', values.cores ?? '1', 1),
      };
    }
    case 'gateway': {
      const [more] = rest;
      if (more !== undefined) throw new UsageError(`What is "${more}"? lull gateway takes options only.`);
      const { url, identityFile } = ofSite;
      const port = wholeOf('--port', values.port ?? '0', 0, 65_535);
      return { kind, url, identityFile, host: values.host ?? '127.0.0.1', port, attached: values.attached === true };
    }
    case 'prepare': {
      const [from, to, more] = rest;
      if (from === undefined || to === undefined || more !== undefined)
        throw new UsageError('Which program, and where to? lull prepare tool.wasm prepared/tool.wasm');
      return { kind, from, to };
    }
    case undefined:
      throw new UsageError('What is to be done? lull help lists it.');
    default:
      throw new UsageError(`There is no command "${kind}": lull help lists them.`);
  }
}

function mapInput(given: readonly string[], values: Values): Input {
  const [file, more] = given;
  if (values.files === true) {
    if (file === undefined) throw new UsageError('Which files? lull map job.mjs --files data/*.txt');
    return { files: given };
  }
  if (more !== undefined) throw new UsageError(`One file of inputs at a time: what is "${more}"? With --files each file is an item.`);
  return otherInput(file, values) ?? { lines: file ?? '-', are: values.lines === true ? 'texts' : 'json' };
}

/** A range or a table. `given`: what else there is for input. */
function otherInput(given: string | undefined, values: Values): Input | undefined {
  const [first, second] = [
    ...(given === undefined ? [] : [given]),
    ...(values.range === undefined ? [] : ['--range']),
    ...(values.table === undefined ? [] : ['--table']),
  ];
  if (second !== undefined) throw new UsageError(`The items come from ${first} or from ${second}, not from both.`);
  if (values.range !== undefined) return { range: rangeOf(values.range) };
  return values.table === undefined ? undefined : { table: values.table, options: tableOptions(values) };
}

function tableOptions({ separator: given, sheet, encoding, decimal, header, skip, type = [] }: Values): TableOptions {
  const separator = separators.find((each) => each === given || separatorNames[each] === given);
  if (given !== undefined && separator === undefined)
    throw new UsageError(`--separator must be one of , ; | tab, space and none, not "${given}".`);
  if (decimal !== undefined && decimal !== '.' && decimal !== ',') throw new UsageError(`--decimal is . or , and not "${decimal}".`);
  const types = type.map((text) => {
    const [, name, kind] = /^(.+)=(number|text|boolean)$/.exec(text) ?? [];
    if (name === undefined) throw new UsageError(`--type is written as zip=text, size=number or done=boolean, not "${text}".`);
    return [name, kind as ColumnType] as const;
  });
  return {
    ...(separator !== undefined && { separator }),
    ...(sheet !== undefined && { sheet }),
    ...(encoding !== undefined && { encoding }),
    ...(decimal !== undefined && { decimal }),
    ...(header !== undefined && { header: header === 'none' ? 0 : wholeOf('--header', header, 0) }),
    ...(skip !== undefined && { skip: skip === 'none' ? skip : skip.split(',').map((row) => wholeOf('--skip', row, 1)) }),
    ...(types.length > 0 && { types: Object.fromEntries(types) }),
  };
}

/** `given`: from the first ::: or :::: on. Each begins a list of its own, and so does each file behind ::::. */
function runInput(given: readonly string[], values: Values): Input {
  const other = otherInput(given[0], values);
  if (given.length === 0) return other ?? { lines: '-', are: 'arguments' };
  const lists: (Arguments & { words?: string[] })[] = [];
  let areFiles = false;
  for (const word of given) {
    if (word === ':::' || word === '::::') {
      areFiles = word === '::::';
      if (!areFiles) lists.push({ words: [] });
    } else if (areFiles) lists.push({ file: word });
    else lists.at(-1)!.words!.push(word);
  }
  return { lists };
}

function jobOptions(values: Values) {
  const number = (name: 'item-seconds' | 'memory' | 'failures-max' | 'priority' | 'redundancy', min: number) =>
    values[name] === undefined ? undefined : wholeOf(`--${name}`, values[name], min);
  if (values.seed === '' || (values.seed ?? '').length > seedCharsMax)
    throw new UsageError(`--seed must be an integer or a string of 1 to ${seedCharsMax} characters.`);
  const itemSeconds = number('item-seconds', 1);
  return {
    name: values.name,
    argsJson: values.args === undefined ? undefined : validJson(values.args),
    reduce: values.reduce,
    shared: values.shared ?? [],
    packages: values.package ?? [],
    programs: values.program ?? [],
    out: values.out,
    itemMs: itemSeconds === undefined ? undefined : 1_000 * itemSeconds,
    memoryMiB: number('memory', 1),
    failuresMax: number('failures-max', 0),
    seed: values.seed,
    priority: number('priority', -Infinity),
    redundancy: (['adaptive', 'intervals'] as const).find((name) => name === values.redundancy) ?? number('redundancy', 1),
    close: values.close === undefined ? undefined : Number(values.close),
    compare: values.compare,
    sameEngine: values['same-engine'] === true,
    formulaGuard: values['no-formula-guard'] !== true,
    detach: values.detach === true,
  };
}

function formOf(values: Values, usual: Form): Form {
  const [form = usual, other] = forms.filter((name) => values[name] === true);
  if (other !== undefined) throw new UsageError(`Either --${form} or --${other}.`);
  return form;
}

function parsed(argv: readonly string[]) {
  const text = { type: 'string' } as const;
  const texts = { type: 'string', multiple: true } as const;
  const flag = { type: 'boolean' } as const;
  try {
    return parseArgs({
      args: [...argv],
      allowPositionals: true,
      options: {
        range: text,
        lines: flag,
        files: flag,
        table: text,
        sheet: text,
        separator: text,
        encoding: text,
        decimal: text,
        header: text,
        skip: text,
        type: texts,
        name: text,
        args: text,
        reduce: text,
        shared: texts,
        package: texts,
        program: texts,
        out: text,
        'item-seconds': text,
        memory: text,
        'failures-max': text,
        seed: text,
        priority: text,
        redundancy: text,
        close: text,
        compare: text,
        'same-engine': flag,
        detach: flag,
        replicas: text,
        'call-seconds': text,
        invited: flag,
        upgrade: text,
        json: flag,
        full: flag,
        csv: flag,
        'no-formula-guard': flag,
        stdout: flag,
        reduced: flag,
        partial: flag,
        by: text,
        month: text,
        team: texts,
        url: text,
        identity: text,
        quiet: flag,
        cores: text,
        host: text,
        port: text,
        attached: flag,
      },
    });
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}

function rangeOf(text: string): [number, number] {
  const [, first, end] = /^(-?\d+)\.\.(-?\d+)$/.exec(text) ?? [];
  if (first === undefined || end === undefined) throw new UsageError(`--range is written as 0..100, not "${text}".`);
  return [Number(first), Number(end)];
}
