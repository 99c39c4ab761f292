// Finds the errors within a failure. Each is a plain object with a name, a message and a stack.
import type { ItemFailure } from './result-types.ts';

export type DescribedError = Readonly<Record<string, unknown>> &
  Pick<ItemFailure, 'name' | 'message' | 'stack'>;

const isPlain = (value: unknown): value is Record<string, unknown> =>
  Object.prototype.toString.call(value) === '[object Object]';

export const isDescribedError = (value: unknown): value is DescribedError =>
  isPlain(value) && ['name', 'message', 'stack'].every((key) => typeof value[key] === 'string');

/** Returns a copy in which every error, at any depth, is converted after those within it. */
export function mapErrors(value: unknown, convert: (error: DescribedError) => unknown): unknown {
  if (Array.isArray(value)) return value.map((inner) => mapErrors(inner, convert));
  if (!isPlain(value)) return value;
  const copy = Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [key, mapErrors(inner, convert)]),
  );
  return isDescribedError(copy) ? convert(copy) : copy;
}

/** Rewrites the failure's stack, and those of its causes. */
export function withMappedStacks(
  failure: ItemFailure,
  mapStack: (stack: string) => string,
): ItemFailure {
  const mapped = mapErrors({ ...failure, input: undefined }, (error) => ({
    ...error,
    stack: mapStack(error.stack),
  }));
  return { ...(mapped as ItemFailure), input: failure.input };
}
