// Notices misspelt options and settings. web/python/lull/_base/unknown_names.py does so in Python, and
// both pass the cases in unknown-names.json.

export interface NameRules {
  readonly known: readonly string[];
  /** Names that restrict access, or seem to. Ignoring one, or a slip of one, exposes something. */
  readonly protective?: readonly string[];
  /** Default: 'option'. */
  readonly noun?: string;
  /** Other programs have names here too, as in the environment, so only near misses count. */
  readonly isShared?: boolean;
}

export interface UnknownName {
  readonly message: string;
  /** It must be refused even in the environment, where other names only get a warning. */
  readonly exposes: boolean;
}

/** A name whose value is undefined counts as absent. */
export function unknownNamesIn(
  options: object,
  { known, protective = [], noun, isShared = false }: NameRules,
): UnknownName[] {
  const isPresent = (name: string) => Reflect.get(options, name) !== undefined;
  const isSet = (name: string) => known.includes(name) && isPresent(name);
  return Object.keys(options).flatMap((name) => {
    if (known.includes(name) || !isPresent(name)) return [];
    const nearest = nearestName(name, known);
    // Slips are rare in the first letter: FULL_URL is not meant to be LULL_URL.
    const isMeant =
      nearest !== undefined && !isSet(nearest) && lettersOf(nearest)[0] === lettersOf(name)[0];
    if (isShared && !isMeant) return [];
    // A script may well keep its own addresses in LULL_URL_1 and LULL_URL_2.
    const isVariant = isShared && name.startsWith(nearest!);
    const exposes =
      !isVariant && protective.some((meant) => !isSet(meant) && distance(name, meant) <= 1);
    return [{ message: unknownNameMessage(name, known, noun), exposes }];
  });
}

/** `prefix` is the path of nested options, such as 'limits.'. */
export function unknownNameMessage(
  name: string,
  known: readonly string[],
  noun = 'option',
  prefix = '',
): string {
  const nearest = nearestName(name, known);
  const hint =
    nearest === undefined
      ? `Known: ${known.join(', ') || 'none'}.`
      : `Did you mean "${prefix}${nearest}"?`;
  return `Unknown ${noun} "${prefix}${name.slice(0, nameCharsMax)}". ${hint}`;
}

/** Undefined unless at most a third of its letters differ. */
export const nearestName = (name: string, known: readonly string[]): string | undefined =>
  known
    .filter(
      (meant) => distance(name, meant) <= Math.max(1, Math.min(3, lettersOf(meant).length / 3)),
    )
    .sort((a, b) => distance(name, a) - distance(name, b))[0];

const nameCharsMax = 40;
const lettersOf = (name: string) =>
  name.slice(0, nameCharsMax).toLowerCase().replaceAll(/[-_]/g, '');

/** The optimal string alignment distance, in which leaving off a short ending is one edit too. */
function distance(name: string, meant: string): number {
  const [a, b] = [lettersOf(name), lettersOf(meant)];
  if (b.startsWith(a) && a.length >= 0.6 * b.length) return Number(a !== b);
  const rows = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 0; i < a.length; i++) {
    const [above, row] = [rows[i]!, [i + 1]];
    for (let j = 0; j < b.length; j++) {
      const swap = a[i] === b[j - 1] && a[i - 1] === b[j] ? rows[i - 1]![j - 1]! + 1 : Infinity;
      row.push(Math.min(above[j + 1]! + 1, row[j]! + 1, above[j]! + Number(a[i] !== b[j]), swap));
    }
    rows.push(row);
  }
  return rows[a.length]![b.length]!;
}
