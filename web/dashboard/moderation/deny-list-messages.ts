// Messages about the operator's deny list.
import type { DeniedState } from '../../protocol/contracts/abuse.ts';
import { isHex64 } from '../../lib/ids.ts';
import { Denied } from '../../protocol/operator/deny-list.ts';
import { plural } from '../../data/text/format.ts';

export function formatDenyListSummary({
  version,
  signedAt,
  entries,
  reportsWaiting,
}: DeniedState): string {
  const of = (what: 'job' | 'code' | 'identity') =>
    entries.filter((entry) => entry.what === what).length;
  const counts: readonly [number, string][] = [
    [of('job'), plural(of('job'), 'job')],
    [of('code'), `the code of ${plural(of('code'), 'program')}`],
    [of('identity'), plural(of('identity'), 'person', 'people')],
  ];
  const phrases = counts.flatMap(([count, phrase]) => (count > 0 ? [phrase] : []));
  const list =
    phrases.length === 0
      ? 'The operator of this site has denied nothing.'
      : `The operator of this site has denied ${phrases.length < 2 ? phrases[0] : `${phrases.slice(0, -1).join(', ')} and ${phrases.at(-1)}`}: none of it runs or is stored here (list ${version}, of ${new Date(signedAt).toLocaleDateString()}).`;
  const waiting = `${plural(reportsWaiting, 'report')} of yours ${reportsWaiting === 1 ? 'is' : 'are'} waiting for the server.`;
  return reportsWaiting === 0 ? list : `${list} ${waiting}`;
}

/** Describes the last deny list that was refused; '' if none was. */
export function formatRefusedDenyList({ refused }: Pick<DeniedState, 'refused'>): string {
  const last = refused.at(-1);
  return last === undefined
    ? ''
    : `A deny list from ${last.by === null ? 'the server' : `the tab ${last.by.slice(0, 8)}`} was refused. ${last.why}`;
}

/** Why the job cannot be shown; undefined if the operator has not denied it. */
export const jobDenialMessage = (denied: DeniedState | null, id: string): string | undefined =>
  denied === null || !isHex64(id)
    ? undefined
    : new Denied(denied.entries).jobDenial({ id, codeHash: '', submitter: '' });

/** Why the file no longer downloads; undefined if the operator has not denied it. */
export const fileDenialMessage = (denied: DeniedState | null, id: string): string | undefined =>
  new Denied(denied?.entries.filter((entry) => entry.id === id) ?? []).contentDenial(id);
