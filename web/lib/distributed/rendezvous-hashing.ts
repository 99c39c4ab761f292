// Rendezvous (highest random weight) hashing: all peers that know the same names rank them in the
// same order, and adding or removing a name does not reorder the others. The hash is not
// cryptographic: it spreads load, and no safety property depends on it.

/** A well-mixed 53-bit number computed from `text` (cyrb53). */
export const hash53 = (text: string): number => hashAfter('')(text);

/**
 * hash53 of `key` followed by a text. For many texts with the same key, the key is hashed only
 * once.
 */
function hashAfter(key: string): (text: string) => number {
  let keyA = 0xdeadbeef;
  let keyB = 0x41c6ce57;
  for (let i = 0; i < key.length; i++) {
    const code = key.charCodeAt(i);
    keyA = Math.imul(keyA ^ code, 0x9e3779b1);
    keyB = Math.imul(keyB ^ code, 0x5f356495);
  }
  return (text) => {
    let a = keyA;
    let b = keyB;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      a = Math.imul(a ^ code, 0x9e3779b1);
      b = Math.imul(b ^ code, 0x5f356495);
    }
    a = Math.imul(a ^ (a >>> 16), 0x85ebca6b) ^ Math.imul(b ^ (b >>> 13), 0xc2b2ae35);
    b = Math.imul(b ^ (b >>> 16), 0x85ebca6b) ^ Math.imul(a ^ (a >>> 13), 0xc2b2ae35);
    return 4_294_967_296 * (b & 0x1fffff) + (a >>> 0);
  };
}

/**
 * `names` by descending weight for `key`. Ties are ordered by name, so that the result never
 * depends on the order of the input.
 */
export function rankByRendezvous<T extends string>(key: string, names: readonly T[]): T[] {
  const weightOf = hashAfter(`${key}|`);
  return names
    .map((name) => ({ name, weight: weightOf(name) }))
    .toSorted((a, b) => b.weight - a.weight || (a.name < b.name ? -1 : 1))
    .map(({ name }) => name);
}

/**
 * How many of `names` outweigh `self` for `key`; 0 means that `self` is first. `self` need not be
 * in `names`.
 */
export function rendezvousRank(key: string, self: string, names: readonly string[]): number {
  const weightOf = hashAfter(`${key}|`);
  const own = weightOf(self);
  let before = 0;
  for (const name of names) {
    if (name === self) continue;
    const weight = weightOf(name);
    if (weight > own || (weight === own && name < self)) before++;
  }
  return before;
}

/**
 * `nodes` for `key`, best first. A node comes first with probability weight / sum of weights: score
 * -w / ln h (Schindelhauer and Schomaker 2005). A weight of 0 or less puts a node last. Equal
 * scores are ordered by name.
 */
export function orderByRendezvous<T>(
  key: string,
  nodes: readonly T[],
  nameOf: (node: T) => string,
  weightOf: (node: T) => number,
): T[] {
  return nodes
    .map((node) => {
      const name = nameOf(node);
      const fraction = (hash53(`${key}|${name}`) + 0.5) / 2 ** 53;
      return { node, name, score: Math.max(0, weightOf(node)) / -Math.log(fraction) };
    })
    .toSorted((a, b) => b.score - a.score || (a.name < b.name ? -1 : 1))
    .map(({ node }) => node);
}
