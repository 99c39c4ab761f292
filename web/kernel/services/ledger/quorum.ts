// Decides which results for a part win a vote, and which lose it (rule 14). Pure.
import type { IdentityId } from '../../lib/ids.ts';
import { quorumOf, votesByItem, type JobManifest } from '../../protocol/job-manifest.ts';
import { campsOf, opinionOf, votersOf, type Answer, type Part } from './answers.ts';
import { isLie } from './caught.ts';

/** The camp with a quorum; `camps` is sorted by size. Identities are free, so no quorum beats the submitter's own machine. That may have flaked too, so where the two differ, its second run decides. */
export function winnerOf(manifest: JobManifest, part: Part, camps: readonly (readonly Answer[])[]): readonly Answer[] | undefined {
  const [most = [], next = []] = camps;
  if (most.length < quorumOf(manifest) || most.length === next.length) return undefined;
  const own = ownAnswerIn(manifest, part);
  const ownCamp = own && camps.find((camp) => camp.includes(own));
  if (ownCamp === undefined || ownCamp === most) return most;
  return part.recomputed.size === 1 ? [ownCamp, most].find((camp) => camp.some(({ key }) => part.recomputed.has(key))) : undefined;
}

const ownAnswerIn = (manifest: JobManifest, { results }: Part) => (votesByItem(manifest) ? results.get(manifest.submitter) : undefined);

/** Whether a quorum contradicts the submitter's machine, which has not computed the part again yet. */
export function awaitsSecondRun(manifest: JobManifest, part: Part): boolean {
  const own = ownAnswerIn(manifest, part);
  if (own === undefined || part.recomputed.size > 0) return false;
  return campsOf(part, [...votersOf(part).values()]).some((camp) => camp.length >= quorumOf(manifest) && !camp.includes(own));
}

export const isDeclaredTied = (manifest: JobManifest, { ties, results }: Part): boolean =>
  ties.size > 0 && [...ties].filter((identity) => results.has(identity)).length >= quorumOf(manifest);

/** The donors whose results for a disputed part were rejected: the losers, or all if a tie could not be broken. */
export function overruledIn(manifest: JobManifest, part: Part, results: readonly Answer[]): IdentityId[] {
  const winners = winnerOf(manifest, part, campsOf(part, results));
  const isOpen = results.length <= quorumOf(manifest) || awaitsSecondRun(manifest, part);
  if (winners === undefined && isOpen && !isDeclaredTied(manifest, part)) return [];
  const loses = (own: Answer) => (winners ?? results).some((other) => opinionOf(part, other, own) === false && isLie(own, other));
  return results.filter((own) => winners?.includes(own) !== true && loses(own)).map(({ event }) => event.identity);
}
