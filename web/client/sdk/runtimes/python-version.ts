// Orders Python's versions, and matches them against specifiers such as `>=1.2,!=1.5.*` (PEP 440).

interface Version {
  readonly epoch: number;
  readonly release: readonly number[];
  /** The phase (0 for a, 1 for b, 2 for rc) and its number. */
  readonly pre: readonly [number, number] | undefined;
  readonly post: number | undefined;
  readonly dev: number | undefined;
  readonly local: string | undefined;
}

const versionForm =
  /^v?(?:(\d+)!)?(\d+(?:\.\d+)*)(?:[-_.]?(alpha|a|beta|b|preview|pre|rc|c)[-_.]?(\d*))?(?:-(\d+)|[-_.]?(?:post|rev|r)[-_.]?(\d*))?(?:[-_.]?dev[-_.]?(\d*))?(?:\+([a-z\d]+(?:[-_.][a-z\d]+)*))?$/;
const clauseForm = /^\s*(===|[=!~<>]=|[<>])\s*(\S+?)(\.\*)?\s*$/;

function parse(text: string): Version | undefined {
  const [, epoch = 0, release, phase, pre, bare, post = bare, dev, local] =
    versionForm.exec(text.toLowerCase()) ?? [];
  if (release === undefined) return undefined;
  return {
    epoch: Number(epoch),
    release: release.split('.').map(Number),
    pre: phase ? [phase[0] === 'a' ? 0 : phase[0] === 'b' ? 1 : 2, Number(pre)] : undefined,
    post: post === undefined ? undefined : Number(post),
    dev: dev === undefined ? undefined : Number(dev),
    local: local?.replaceAll(/[-_]/g, '.'),
  };
}

/** A missing number counts as 0. */
function compareLists(
  a: readonly number[],
  b: readonly number[],
  length = Math.max(a.length, b.length),
): number {
  return Array.from({ length }, (_, at) => (a[at] ?? 0) - (b[at] ?? 0)).find(Boolean) ?? 0;
}

const baseOf = ({ epoch, release }: Version): number[] => [epoch, ...release];

/** The order is 1.dev0, 1a1.dev0, 1a1, 1a1.post0, 1, 1.post0. */
const suffixOf = ({ pre, post, dev }: Version): number[] => [
  ...(pre ?? [dev !== undefined && post === undefined ? -1 : 3, 0]),
  post ?? -1,
  dev ?? Number.MAX_SAFE_INTEGER,
];

const order = (a: Version, b: Version): number =>
  compareLists(baseOf(a), baseOf(b)) || compareLists(suffixOf(a), suffixOf(b));

export const isVersion = (text: string): boolean => parse(text) !== undefined;

/** Both must be versions. Local labels, as in 1.0+cpu, are not ordered. */
export const compareVersions = (a: string, b: string): number => order(parse(a)!, parse(b)!);

export function isPrerelease(text: string): boolean {
  const version = parse(text);
  return (version?.pre ?? version?.dev) !== undefined;
}

/** The part that changes when a release may break its users: 2 of 2.1, and 0.3 of 0.3.1. */
export function seriesOf(text: string): string {
  const { release } = parse(text)!;
  return release.slice(0, release[0] === 0 ? 2 : 1).join('.');
}

export interface Clause {
  readonly operator: string;
  readonly version: string;
  /** It ends in `.*`. Older packages also write `>=3.6.*`, where that means nothing. */
  readonly isPrefix: boolean;
}

/** Undefined if the text is no specifier. An empty one has no clauses. */
export function clausesOf(specifier: string): Clause[] | undefined {
  const clauses: Clause[] = [];
  for (const text of specifier.split(',').filter((one) => one.trim() !== '')) {
    const [, operator, version = '', star] = clauseForm.exec(text) ?? [];
    if (operator === undefined || (operator !== '===' && !isVersion(version))) return undefined;
    if (operator === '~=' && parse(version)!.release.length < 2) return undefined;
    clauses.push({ operator, version, isPrefix: star !== undefined });
  }
  return clauses;
}

/** Pre-releases count like other versions. An invalid specifier excludes nothing, as in pip. */
export const satisfies = (version: string, specifier: string): boolean =>
  (clausesOf(specifier) ?? []).every((clause) => holds(version, clause));

function holds(text: string, clause: Clause): boolean {
  const { operator, version, isPrefix } = clause;
  if (operator === '===') return text.toLowerCase() === version.toLowerCase();
  if (operator === '!=') return !holds(text, { ...clause, operator: '==' });
  const [a, b] = [parse(text), parse(version)!];
  if (a === undefined) return false;
  const sharesFirst = (count: number) => compareLists(baseOf(a), baseOf(b), count + 1) === 0;
  const sign = order(a, b);
  switch (operator) {
    case '==':
      return isPrefix
        ? sharesFirst(b.release.length)
        : sign === 0 && (b.local === undefined || a.local === b.local);
    case '~=':
      return sign >= 0 && sharesFirst(b.release.length - 1);
    case '<':
      // `<2` also excludes the pre-releases of 2.
      return order(a, isPrerelease(version) ? b : { ...b, dev: 0 }) < 0;
    case '>':
      // `>2` also excludes the post-releases of 2.
      return sign > 0 && order({ ...a, post: undefined, dev: undefined }, b) !== 0;
    default:
      return operator === '<=' ? sign <= 0 : sign >= 0;
  }
}
