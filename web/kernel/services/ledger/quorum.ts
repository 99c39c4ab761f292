// Which answers to a part win a vote, and which lose it (rule 14). Pure.
import type { IdentityId } from '../../lib/ids.ts';
import { quorumOf, votesByItem, type JobManifest } from '../../protocol/job-manifest.ts';
import { campsOf, opinionOf, type Answer, type Part } from './answers.ts';
import { isLie } from './caught.ts';

/** The camp with a quorum, given the largest first. Identities are free, so no quorum beats the submitter's own machine. */
export function winnerOf(manifest: JobManifest, camps: readonly (readonly Answer[])[]): readonly Answer[] | undefined {
  const [most = [], next = []] = camps;
  if (most.length < quorumOf(manifest) || most.length === next.length) return undefined;
  const isOwn = ({ event }: Answer) => event.identity === manifest.submitter && event.body.lane === undefined;
  return (votesByItem(manifest) ? camps.find((camp) => camp.some(isOwn)) : undefined) ?? most;
}

export const isDeclaredTied = (manifest: JobManifest, { ties, answers }: Part): boolean =>
  ties.size > 0 && [...ties].filter((identity) => answers.has(identity)).length >= quorumOf(manifest);

/** Whose answers to a disputed part were rejected: the losers, or everybody if a tie could not be broken. */
export function overruledIn(manifest: JobManifest, part: Part, answers: readonly Answer[]): IdentityId[] {
  const winners = winnerOf(manifest, campsOf(part, answers));
  if (winners === undefined && answers.length <= quorumOf(manifest) && !isDeclaredTied(manifest, part)) return [];
  const loses = (own: Answer) => (winners ?? answers).some((other) => opinionOf(part, other, own) === false && isLie(own, other));
  return answers.filter((own) => winners?.includes(own) !== true && loses(own)).map(({ event }) => event.identity);
}
