// Makes JavaScript's own sources of randomness repeatable, for jobs that are seeded or checked.

interface Scope {
  readonly Math: Pick<Math, 'random'>;
  readonly crypto: Pick<Crypto, 'getRandomValues'>;
}

/**
 * Call before the job's code loads, as libraries keep references to these functions.
 * Self-contained, like `itemRandom`.
 *
 * `secretRandom` returns a generator that depends on its key and on the job. It gives `crypto`
 * other values in each job, and needs no state of its own in a checkpoint.
 */
export function seedGlobals(
  scope: Scope,
  random: () => number,
  secretRandom?: (key: number) => () => number,
): void {
  const nativeGetRandomValues = scope.crypto.getRandomValues.bind(scope.crypto);
  const secret = secretRandom ? () => secretRandom(random() * 2 ** 53)() : random;
  const below = (limit: number) => Math.floor(secret() * limit);
  scope.Math.random = random;
  Object.assign(scope.crypto, {
    getRandomValues(array: Uint8Array<ArrayBuffer>) {
      // Throws the standard errors for a wrong type or length.
      nativeGetRandomValues(array);
      const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
      for (let i = 0; i < bytes.length; i++) bytes[i] = below(256);
      return array;
    },
    randomUUID: () =>
      'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replaceAll(/[xy]/g, (digit) =>
        (digit === 'x' ? below(16) : 8 + below(4)).toString(16),
      ),
  });
}
