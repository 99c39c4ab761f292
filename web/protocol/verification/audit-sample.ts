// How many items an audit recomputes, and which (rule 17). Pure.

/** After this many failed samples in a row, an audit is given up. */
export const auditSamplesMax = 3;

/**
 * Sample k misses a share `wrongMax` of wrong results with probability e^-(3.7 + 0.7k) at most.
 * Over all three that adds up to less than 4.4 %, whatever the job's size and however many
 * identities lie.
 */
export const auditSampleSize = (failedSamples: number, wrongMax: number): number =>
  Math.round((3.7 + 0.7 * failedSamples) / wrongMax);

/**
 * `size` different numbers below `population`, or all of them, each subset equally likely (Floyd's
 * algorithm); in ascending order.
 */
export function drawSample(population: number, size: number, fraction: () => number): number[] {
  const drawn = new Set<number>();
  for (let last = Math.max(0, population - size); last < population; last++) {
    const candidate = Math.floor(fraction() * (last + 1));
    drawn.add(drawn.has(candidate) ? last : candidate);
  }
  return [...drawn].toSorted((a, b) => a - b);
}
