// Finds values that can be sent, but arrive as something else.

const levelsMax = 200;

/** Warnings about the value and its parts, one for each kind. */
export function alterationsOf(root: unknown): Set<string> {
  const warnings = new Set<string>();
  const prototypes = new Set<object | null>([null]);
  /** False ends the search in a value that contains itself, which the codec rejects. */
  const visit = (value: unknown, level: number): boolean => {
    if (typeof value !== 'object' || value === null) return true;
    const prototype = Object.getPrototypeOf(value) as object;
    if (!prototypes.has(prototype)) {
      prototypes.add(prototype);
      const loss = lossOf(value, prototype);
      if (loss !== undefined) warnings.add(loss);
    }
    if (ArrayBuffer.isView(value)) return true;
    if (Array.isArray(value) && value.includes(undefined))
      warnings.add(
        '`undefined` in an array or argument list arrives as null. Pass null, or omit it.',
      );
    const isCollection = Array.isArray(value) || value instanceof Map || value instanceof Set;
    for (const part of isCollection ? (value as Iterable<unknown>) : Object.values(value))
      if (level > levelsMax || !visit(part, level + 1)) return false;
    return true;
  };
  visit(root, 0);
  return warnings;
}

function lossOf(value: object, prototype: object): string | undefined {
  const name = (prototype.constructor as { name: string } | undefined)?.name;
  if (name === 'Buffer')
    return 'A Buffer arrives as a Uint8Array, whose toString() and slice() differ. Send buffer.toString(encoding), or new Uint8Array(buffer).';
  // Built-in classes are compared by name, because test runners and frames have their own copies.
  const isBuiltIn =
    Object.hasOwn(prototype, 'constructor') &&
    Object.prototype.toString.call(value) === `[object ${name}]`;
  return isBuiltIn || name === undefined || value instanceof Blob
    ? undefined
    : `An instance of ${name} arrives without its methods, getters and private fields. Send plain data, as in { ...value }.`;
}
