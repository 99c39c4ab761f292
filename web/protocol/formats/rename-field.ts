// Translates between the stored and the current name of a field.

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

/** Renames a field of `value[parent]`. The order of fields stays, because signatures cover it. */
export function renameField(value: unknown, parent: string, from: string, to: string): unknown {
  if (!isRecord(value)) return value;
  const fields = value[parent];
  if (!isRecord(fields) || !Object.hasOwn(fields, from)) return value;
  const renamed = Object.entries(fields).map(([key, field]) => [key === from ? to : key, field]);
  return { ...value, [parent]: Object.fromEntries(renamed) as unknown };
}
