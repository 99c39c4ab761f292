/**
 * Ends a switch over a union: if a case was forgotten, the compiler complains, and at run time the
 * error says which one.
 */
export function unreachable(value: never): never {
  throw new Error(`unreachable: ${JSON.stringify(value)}`);
}
