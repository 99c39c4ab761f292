// Decides which results for a part win a vote, and which lose it (rule 14). Pure.
import type { IdentityId } from '../../../../lib/ids.ts';
import { quorumOf, type JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import {
  agreeingSetsOf,
  opinionOf,
  votersOf,
  type DonorResult,
  type CheckedPart,
} from './part-results.ts';
import { isContradiction } from './strict-convictions.ts';
import { votesByItem } from '../../../../protocol/formats/job-rules.ts';

/**
 * The set with a quorum; `agreeingSets` is sorted by size. Identities are free, so no quorum beats
 * the submitter's own machine. That may have flaked too, so where the two differ, its second run
 * decides.
 */
export function winnerOf(
  manifest: JobManifest,
  part: CheckedPart,
  agreeingSets: readonly (readonly DonorResult[])[],
): readonly DonorResult[] | undefined {
  const trusted = ownMachineResultIn(manifest, part);
  if (trusted !== undefined) return agreeingSets.find((agreeing) => agreeing.includes(trusted));
  const [largest = [], next = []] = agreeingSets;
  if (largest.length < quorumOf(manifest) || largest.length === next.length) return undefined;
  const own = submitterResultIn(manifest, part);
  const ownSet = own && agreeingSets.find((agreeing) => agreeing.includes(own));
  if (ownSet === undefined || ownSet === largest) return largest;
  return part.recomputed.size === 1
    ? [ownSet, largest].find((agreeing) => agreeing.some(({ key }) => part.recomputed.has(key)))
    : undefined;
}

/** The result that one of the manifest's `own` machines has computed from the start, if any. */
export const ownMachineResultIn = (
  { own = [] }: JobManifest,
  { results }: CheckedPart,
): DonorResult | undefined => own.flatMap((identity) => results.get(identity) ?? [])[0];

const submitterResultIn = (manifest: JobManifest, { results }: CheckedPart) =>
  votesByItem(manifest) ? results.get(manifest.submitter) : undefined;

/**
 * Whether a quorum contradicts the submitter's machine, which has not computed the part again yet.
 */
export function awaitsSecondRun(manifest: JobManifest, part: CheckedPart): boolean {
  const own = submitterResultIn(manifest, part);
  if (own === undefined || manifest.own !== undefined || part.recomputed.size > 0) return false;
  return agreeingSetsOf(part, [...votersOf(part).values()]).some(
    (agreeing) => agreeing.length >= quorumOf(manifest) && !agreeing.includes(own),
  );
}

export const isDeclaredTied = (manifest: JobManifest, { ties, results }: CheckedPart): boolean =>
  ties.size > 0 &&
  [...ties].filter((identity) => results.has(identity)).length >= quorumOf(manifest);

/**
 * The donors whose results for a disputed part were rejected: the losers, or all if a tie could not
 * be broken.
 */
export function overruledIn(
  manifest: JobManifest,
  part: CheckedPart,
  results: readonly DonorResult[],
): IdentityId[] {
  const winners = winnerOf(manifest, part, agreeingSetsOf(part, results));
  const isOpen = results.length <= quorumOf(manifest) || awaitsSecondRun(manifest, part);
  if (winners === undefined && isOpen && !isDeclaredTied(manifest, part)) return [];
  const loses = (own: DonorResult) =>
    (winners ?? results).some(
      (other) => opinionOf(part, other, own) === false && isContradiction(own, other),
    );
  return results
    .filter((own) => winners?.includes(own) !== true && loses(own))
    .map(({ event }) => event.identity);
}
