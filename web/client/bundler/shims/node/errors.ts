// Errors with Node's types and codes, by which programs tell them apart.
export const nodeError = (Type: new (message: string) => Error, code: string, message: string) =>
  Object.assign(new Type(message), { code });

export const wrongType = (name: string, expected: string) =>
  nodeError(TypeError, 'ERR_INVALID_ARG_TYPE', `The "${name}" argument must be ${expected}.`);

export const abortError = ({ reason }: AbortSignal) =>
  Object.assign(new Error('The operation was aborted', { cause: reason }), {
    name: 'AbortError',
    code: 'ABORT_ERR',
  });

export function checkInteger(name: string, value: unknown, min: number, max = 2 ** 53 - 1): number {
  if (typeof value !== 'number') throw wrongType(name, 'of type number');
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  const message = `The value of "${name}" is out of range. It must be an integer >= ${min} and <= ${max}. Received ${value}`;
  throw nodeError(RangeError, 'ERR_OUT_OF_RANGE', message);
}
