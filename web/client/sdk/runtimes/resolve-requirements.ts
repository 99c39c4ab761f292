// Chooses one version of each Python package so that all requirements hold. It backtracks, but only
// to choices that have a part in a conflict, because each further version is a download.
import { satisfies } from './python-version.ts';
import { WheelError } from './read-wheel.ts';
import { formatRequirement, type Requirement } from './requirement.ts';

export interface Candidate {
  readonly name: string;
  readonly version: string;
  /** Its own requirements, or those that an extra adds. */
  requirements(extra?: string): Promise<readonly Requirement[]>;
}

export interface Demand extends Requirement {
  /** Undefined if the script itself names the package. */
  readonly by?: Candidate;
}

/** No version fits these demands, though other demands might be met. */
export class Unsatisfied extends WheelError {}

/**
 * Yields the versions that fit all the demands on one package, best first.
 * @throws Unsatisfied if there is none. Any other error ends the resolution.
 */
export type FindCandidates<C> = (demands: readonly Demand[]) => AsyncIterable<C>;

interface Conflict {
  readonly error: Unsatisfied;
  /** The packages of which another version might help. */
  readonly culprits: ReadonlySet<string>;
}

const backtracksMax = 30;

export const formatDemands = (demands: readonly Demand[]): string =>
  [...new Set(demands.map(formatDemand))].join(' and ').replace(/^the script/, 'The script');

const formatDemand = ({ by, ...one }: Demand): string =>
  `${by ? `${by.name} ${by.version} needs` : 'the script names'} ${formatRequirement(one)}`;

export const conflictOf = (demands: readonly Demand[]): Unsatisfied =>
  new Unsatisfied(
    `${formatDemands(demands)}, but no version fits ${demands.length > 2 ? 'all of them' : 'both'}. Name other versions, or leave a package out.`,
  );

/** Returns the script's own packages first. @throws Unsatisfied, or what `find` throws */
export async function resolveRequirements<C extends Candidate>(
  requirements: readonly Requirement[],
  find: FindCandidates<C>,
): Promise<C[]> {
  /** Demands that came after their package was chosen. The next attempt considers them in time. */
  const late: Demand[] = [];
  let backtracks = 0;

  async function* candidatesFor(demands: readonly Demand[]): AsyncGenerator<C> {
    const expected = late.filter(({ name }) => name === demands[0]!.name);
    try {
      if (expected.length > 0) yield* find([...demands, ...expected]);
    } catch (error) {
      if (!(error instanceof Unsatisfied)) throw error;
    }
    yield* find(demands);
  }

  /** The demands before `at` are met. */
  async function solve(
    demands: readonly Demand[],
    at: number,
    chosen: readonly C[],
  ): Promise<readonly C[] | Conflict | 'restart'> {
    const demand = demands[at];
    if (demand === undefined) return chosen;
    const same = demands.filter(({ name }) => name === demand.name);
    const earlier = same.slice(0, same.indexOf(demand));
    const culprits = new Set(same.flatMap(({ by }) => by?.name ?? []));
    const proceed = async (by: C, all: readonly C[]) => {
      const extras = demand.extras.filter((one) => !earlier.some((d) => d.extras.includes(one)));
      const parts = [...(earlier.length === 0 ? [undefined] : []), ...extras];
      const added = (await Promise.all(parts.map((extra) => by.requirements(extra)))).flat();
      return solve([...demands, ...added.map((one) => ({ ...one, by }))], at + 1, all);
    };

    const known = chosen.find(({ name }) => name === demand.name);
    if (known !== undefined) {
      if (satisfies(known.version, demand.versions)) return proceed(known, chosen);
      if (late.some(({ name, versions }) => name === demand.name && versions === demand.versions))
        return { error: await explain(same), culprits: culprits.add(demand.name) };
      late.push(demand);
      return 'restart';
    }

    let first: Unsatisfied | undefined;
    const tried = new Set<string>();
    try {
      for await (const candidate of candidatesFor(same)) {
        if (tried.has(candidate.version)) continue;
        tried.add(candidate.version);
        const result = await proceed(candidate, [...chosen, candidate]);
        if (result === 'restart' || !('error' in result)) return result;
        if (!result.culprits.has(demand.name)) return result;
        first ??= result.error;
        for (const name of result.culprits) culprits.add(name);
        if (++backtracks > backtracksMax) break;
      }
    } catch (error) {
      if (!(error instanceof Unsatisfied)) throw error;
      first ??= error;
    }
    return { error: first!, culprits };
  }

  /** `find` knows more, such as that the site has only one build. */
  async function explain(demands: readonly Demand[]): Promise<Unsatisfied> {
    try {
      await find(demands)[Symbol.asyncIterator]().next();
      return conflictOf(demands);
    } catch (error) {
      if (error instanceof Unsatisfied) return error;
      throw error;
    }
  }

  for (;;) {
    const result = await solve(requirements, 0, []);
    if (result === 'restart') continue;
    if ('error' in result) throw result.error;
    return [...result];
  }
}
