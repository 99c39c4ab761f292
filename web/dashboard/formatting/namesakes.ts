import { groupBy } from '../../lib/collections/group-by.ts';
import { foldName } from './fold-name.ts';

type Names = Readonly<Record<string, string>>;

/** Every name on a page asks, so the answers are kept until the names change. */
const cache = new WeakMap<Names, ReadonlySet<string>>();

/** Whether another identity has chosen the same name. */
export function hasNamesake(names: Names, identity: string): boolean {
  if (!cache.has(names)) {
    const byName = groupBy(Object.keys(names), (one) => foldName(names[one]!));
    cache.set(names, new Set([...byName.values()].filter(({ length }) => length > 1).flat()));
  }
  return cache.get(names)!.has(identity);
}
