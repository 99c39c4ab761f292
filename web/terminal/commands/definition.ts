// The shape of a command definition (help, flags and parser), and helpers for parsing flags.
import { valueError, type Option, type Options } from '../../client/api/option.ts';
import { parseJson } from '../../lib/encoding/exact-json.ts';
import type { Environment } from '../../client/node/folders.ts';

/** Invalid arguments or input. The message is shown to the user. */
export class UsageError extends Error {}

/** Help text keyed by flag syntax, such as `{ '--out <folder>': '...' }`. */
export type FlagHelp = Readonly<Record<string, string>>;

export interface Invocation {
  /** The positional arguments. */
  readonly words: readonly string[];
  readonly flags: Flags;
  /** The arguments from the first ::: or :::: onwards. */
  readonly lists: readonly string[];
  readonly env: Environment;
  /** Reports that these flags, if any were given, have no effect. */
  readonly ignore: (names: readonly string[], reason: string) => void;
}

export interface CommandDefinition<Command> {
  readonly name: string;
  /** The operands in the usage line. */
  readonly usage: string;
  readonly summary: string;
  readonly details?: string;
  readonly examples: readonly string[];
  /** Grouped by heading. */
  readonly flags: Readonly<Record<string, FlagHelp>>;
  /** Flags that the help omits, by syntax, each with the name that `Flags` has it under. */
  readonly hiddenFlags?: Readonly<Record<string, string>>;
  /** @throws UsageError */
  parse(invocation: Invocation): Command;
}

export const flagName = (usage: string): string => /--(\S+)/.exec(usage)![1]!;

/**
 * The flags that were given, by name. Each has all its values in order; a flag without a value has
 * ''.
 */
export class Flags {
  constructor(private readonly values: ReadonlyMap<string, readonly string[]>) {}

  has(name: string): boolean {
    return this.values.has(name);
  }

  all(name: string): readonly string[] {
    return this.values.get(name) ?? [];
  }

  last(name: string): string | undefined {
    return this.all(name).at(-1);
  }

  /** The text of a flag that must be JSON. @throws UsageError */
  json(name: string): string | undefined {
    const text = this.last(name);
    try {
      if (text !== undefined) parseJson(text);
      return text;
    } catch {
      throw new UsageError(`--${name} must be JSON, such as '{"by":2}', not "${text}".`);
    }
  }
}

/** @throws UsageError */
export function parseIntegerArgument(
  label: string,
  text: string,
  min: number,
  max = Infinity,
): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= min && value <= max && text.trim() !== '')
    return value;
  throw new UsageError(
    `${label} must be an integer ${max < Infinity ? `from ${min} to ${max}` : `of at least ${min}`}, not "${text}".`,
  );
}

/** A plain boolean can also be turned off. */
const negationOf = ({ flag, schema }: Option) =>
  schema.type === 'boolean' ? `no-${flagName(flag!.usage)}` : undefined;

/** The flag help for an option table of web/client/api. */
export function flagHelpOf(options: Options): FlagHelp {
  const help: Record<string, string> = {};
  for (const option of Object.values(options)) {
    if ('fields' in option) Object.assign(help, flagHelpOf(option.fields));
    else if (option.flag !== undefined) {
      help[option.flag.usage] = option.flag.help ?? option.description;
      const negation = negationOf(option);
      if (negation) help[`--${negation}`] = `The opposite of --${flagName(option.flag.usage)}.`;
    }
  }
  return help;
}

/** The values that `flags` set in an option table of web/client/api. @throws UsageError */
export function parseOptionFlags(options: Options, flags: Flags): Record<string, unknown> {
  const entries = Object.entries(options).flatMap(([name, option]) => {
    const value =
      'fields' in option ? parseOptionFlags(option.fields, flags) : parseOptionFlag(option, flags);
    const isAbsent =
      value === undefined || ('fields' in option && Object.keys(value as object).length === 0);
    return isAbsent ? [] : [[name, value] as const];
  });
  return Object.fromEntries(entries);
}

function parseOptionFlag(option: Option, flags: Flags): unknown {
  const { flag } = option;
  if (flag === undefined) return undefined;
  const name = flagName(flag.usage);
  if (flags.has(negationOf(option) ?? '')) return false;
  const text = flags.last(name);
  if (text === undefined) return undefined;
  const { parse = flag.usage.includes(' ') ? String : () => true, expected = option.expected } =
    flag;
  try {
    const value = parse(text);
    if (valueError(name, option, value) === undefined) return value;
  } catch {
    // Text that cannot be parsed gets the same error.
  }
  throw new UsageError(`--${name} must be ${expected}, not "${text.slice(0, 60)}".`);
}
