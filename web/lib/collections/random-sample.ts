/**
 * Up to `count` of `items`, chosen uniformly and in random order (a partial Fisher-Yates shuffle).
 */
export function sample<T>(items: Iterable<T>, count: number, random: { fraction(): number }): T[] {
  const pool = [...items];
  for (let i = 0; i < Math.min(count, pool.length - 1); i++) {
    const j = i + Math.floor(random.fraction() * (pool.length - i));
    [pool[i], pool[j]] = [pool[j]!, pool[i]!];
  }
  return pool.slice(0, count);
}
