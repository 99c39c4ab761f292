// The options that are typed into one line each. Their fields come from the table of job options.
import * as v from 'valibot';
import { jobOptions } from '../../../client/api/job-spec.ts';
import type { Option, Options } from '../../../client/api/option.ts';

type KeyIn<T> = T extends { field: { key: infer Key } }
  ? Key
  : T extends { fields: infer Fields }
    ? KeyIn<Fields[keyof Fields]>
    : never;
type OptionKey = KeyIn<(typeof jobOptions)[keyof typeof jobOptions]>;
/** The text of each option as it was typed, or '' for the default. */
export type OptionDraft = Readonly<Record<OptionKey, string>>;
type Values = Record<string, unknown>;

const fieldsOf = (
  options: Options,
  group?: string,
): (Option & { name: string; group?: string })[] =>
  Object.entries(options).flatMap(([name, option]) =>
    'fields' in option
      ? fieldsOf(option.fields, name)
      : { ...option, name, ...(group && { group }) },
  );

export const optionFields = fieldsOf({
  limits: jobOptions.limits,
  ...(jobOptions as Options),
}).flatMap(({ field, ...option }) =>
  field ? { ...option, ...field, key: field.key as OptionKey } : [],
);

/** Moves the options that have a field out of `values`. */
export function splitOptions(values: Values): { typed: OptionDraft; rest: Values } {
  const rest = { ...values };
  const texts = optionFields.map(({ key, name, group, scale }) => {
    const value = (group ? (values[group] as Values | undefined) : values)?.[name] ?? '';
    delete rest[group ?? name];
    return [key, String(scale && value ? Number((Number(value) / scale).toPrecision(15)) : value)];
  });
  return { typed: Object.fromEntries(texts) as OptionDraft, rest };
}

export function parseOptions(draft: OptionDraft) {
  const values: Values = { limits: {} };
  const errors: { field: string; message: string }[] = [];
  for (const { key, name, group, label, scale, flag, schema, expected } of optionFields) {
    const text = draft[key];
    const value = scale ? Math.round(Number(text) * scale) : (flag?.parse ?? String)(text);
    if ((scale || flag?.parse ? text.trim() : text) === '') continue;
    if (v.is(schema, value)) (group ? ((values[group] ??= {}) as Values) : values)[name] = value;
    else errors.push({ field: label, message: `The ${label.toLowerCase()} must be ${expected}.` });
  }
  return { values, errors };
}
