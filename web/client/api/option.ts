// Option descriptors and their validation. The OpenAPI description, the command-line flags, the
// form's fields and Python's lists are also derived from tables of these.
import * as v from 'valibot';
import { unknownNameMessage } from '../../lib/unknown-names.ts';

export interface Flag {
  /** Such as `--priority <n>`. Without a placeholder, the flag sets the option to true. */
  readonly usage: string;
  /** Turns the flag's text into the option's value. Default: the text as written. */
  readonly parse?: (text: string) => unknown;
  /** `help` and `expected` override the option's own texts when the flag has another unit. */
  readonly help?: string;
  readonly expected?: string;
}

/** The values that an option takes. */
export interface OptionDomain {
  readonly schema: v.GenericSchema;
  /** Completes "must be ...". */
  readonly expected: string;
  /** Returns a message that locates the error within a compound value. */
  readonly explain?: (value: unknown) => string | undefined;
}

/** A line of the New job form. Without `scale`, its text is read like the flag's. */
export interface Field extends Partial<OptionDomain> {
  /** Its name in saved drafts. */
  readonly key: string;
  readonly label: string;
  readonly unit?: string;
  /** How many of the option's units make one of the field's. */
  readonly scale?: number;
  readonly placeholder: string;
  readonly hint: string;
}

interface Described {
  readonly description: string;
  /** False if it decides whether and when there is a result, but not its value. */
  readonly affectsResults?: false;
  /** False if Python's pools refuse it. */
  readonly inPools?: false;
}

export interface Option extends OptionDomain, Described {
  readonly field?: Field;
  readonly required?: true;
  readonly flag?: Flag;
}

/** An option whose value is an object of further options. */
export interface OptionGroup extends Described {
  readonly fields: Readonly<Record<string, Option>>;
}

export type Options = Readonly<Record<string, Option | OptionGroup>>;

/** Has exactly the properties of `T`, so that the compiler keeps a table and its type in step. */
export type OptionsOf<T> = { readonly [Name in keyof T]-?: Option | OptionGroup };

/** Not `toLocaleString`: this runs as the page loads, and would load the locale data first. */
const formatBound = (bound: number) => String(bound).replaceAll(/\B(?=(?:\d{3})+$)/g, ',');

export const integer = (min: number, max: number): OptionDomain => ({
  schema: v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max)),
  expected: `an integer from ${formatBound(min)} to ${formatBound(max)}`,
});

export const text = (charsMax: number): OptionDomain => ({
  schema: v.pipe(v.string(), v.minLength(1), v.maxLength(charsMax)),
  expected: `a string of 1 to ${formatBound(charsMax)} characters`,
});

export const oneOf = (choices: readonly string[]): OptionDomain => ({
  schema: v.picklist(choices),
  expected: `one of ${choices.join(', ')}`,
});

export const boolean: OptionDomain = { schema: v.boolean(), expected: 'a boolean' };
export const anything: OptionDomain = { schema: v.unknown(), expected: 'a value' };

/** From any realm, because a frame has classes of its own. */
export const date: OptionDomain = {
  schema: v.custom((raw) => Object.prototype.toString.call(raw) === '[object Date]'),
  expected: 'a Date',
};

/** Leaves non-numeric text unchanged, for options that also take keywords. */
export const parseNumber = (raw: string): number | string =>
  raw.trim() === '' || Number.isNaN(Number(raw)) ? raw : Number(raw);

/** A flag in seconds for an option in milliseconds. */
export const secondsFlag = (name: string, msMax: number, help: string): Flag => ({
  usage: `--${name} <n>`,
  parse: (raw) => Math.round(1_000 * Number(raw)),
  expected: `a number of seconds above 0 and up to ${formatBound(msMax / 1_000)}`,
  help,
});

export const isObject = (raw: unknown): raw is Readonly<Record<string, unknown>> =>
  typeof raw === 'object' && raw !== null;

/**
 * Why `value` is not in the domain; undefined if it is. `label` is what the user wrote, such as
 * `"priority"` or `--priority`.
 */
export function valueError(
  label: string,
  { schema, expected, explain }: OptionDomain,
  value: unknown,
): string | undefined {
  if (v.safeParse(schema, value).success) return undefined;
  const shown =
    typeof value === 'string'
      ? JSON.stringify(value.slice(0, 40))
      : typeof value === 'number'
        ? String(value)
        : undefined;
  const error = `${label} must be ${expected}${shown === undefined ? '' : `, not ${shown}`}.`;
  const detail = explain?.(value);
  return detail === undefined ? error : `${error} ${detail}`;
}

/** A schema that refuses an unknown option, and names the nearest. */
export const strictOptions = <Entries extends v.ObjectEntries>(entries: Entries) =>
  v.strictObject(entries, ({ expected, input, message }) =>
    expected === 'never' ? unknownNameMessage(String(input), Object.keys(entries)) : message,
  );

/** Returns the first error in `values`, or undefined. An undefined option counts as absent. */
export function optionsError(options: Options, values: object, prefix = ''): string | undefined {
  const [unknown] =
    Object.entries(values).find(
      ([name, value]) => value !== undefined && !Object.hasOwn(options, name),
    ) ?? [];
  if (unknown !== undefined)
    return unknownNameMessage(unknown, Object.keys(options), 'option', prefix);
  for (const [name, option] of Object.entries(options)) {
    const error = optionError(prefix + name, option, Reflect.get(values, name));
    if (error !== undefined) return error;
  }
  return undefined;
}

function optionError(
  path: string,
  option: Option | OptionGroup,
  value: unknown,
): string | undefined {
  if (!('fields' in option))
    return value === undefined && !option.required
      ? undefined
      : valueError(`"${path}"`, option, value);
  if (value === undefined) return undefined;
  if (isObject(value)) return optionsError(option.fields, value, `${path}.`);
  return `"${path}" must be an object with any of ${Object.keys(option.fields).join(', ')}.`;
}
