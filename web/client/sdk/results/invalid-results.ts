// Has results that cannot be decoded computed again, without the donors who returned them.
import { union } from '../../../lib/collections/range-list.ts';
import type { IdentityId } from '../../../lib/ids.ts';
import { wasStopped } from '../../../protocol/jobs/terminal-states.ts';
import { auditExcludedMax } from '../../../protocol/limits.ts';
import type { DecidedSpan, JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Bus } from '../../../platform/service.ts';
import { hasDonors, openRound } from './new-round.ts';
import { writeSetting } from '../lib/write-setting.ts';

/**
 * Resolves to whether the items will be computed again. They are not if no other donor is online,
 * or if several donors agreed on them, and the reader then reports errors.
 */
export async function recomputeInvalid(
  bus: Bus,
  job: JobSummary,
  invalid: readonly DecidedSpan[],
): Promise<boolean> {
  const isChecked = invalid.some(({ checked }) => checked !== undefined);
  if (isChecked || wasStopped(job) || job.manifest.submitter !== bus.self.identity) return false;
  const before: readonly IdentityId[] = job.caught ?? [];
  const excluded = [...new Set([...before, ...invalid.map(({ by }) => by)])];
  if (excluded.length > auditExcludedMax || !(await hasDonors(bus, excluded))) return false;
  if (excluded.length > before.length) {
    const audit = { failedSamples: 0, excluded };
    if (!(await writeSetting(bus, job.id, { audit })).ok) return false;
  }
  return openRound(bus, job, union(invalid.map(({ range }) => range)));
}
