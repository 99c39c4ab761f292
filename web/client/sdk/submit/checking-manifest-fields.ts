// Maps the options `redundancy` and `compare` to manifest fields.
import { mathFingerprint } from '../../../protocol/verification/math-fingerprint.ts';
import { loadHistory } from '../../../platform/requests/load-history.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import {
  isStoppableWith,
  type Checking,
  type JobManifest,
  type SharedFile,
} from '../../../protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../platform/service.ts';
import type { JobSpec } from '../../api/types.ts';

/** A program that could not be made stoppable has no intervals, so two donors compute all of it. */
export const redundancyOf = (
  { redundancy = 1 }: JobSpec,
  files: readonly SharedFile[],
): JobManifest['redundancy'] =>
  redundancy === 'intervals' && !isStoppableWith(files) ? 2 : redundancy;

export async function checkingFields(
  bus: Bus,
  { redundancy = 1, compare = {} }: JobSpec,
): Promise<Checking> {
  if (redundancy === 1) return {};
  // Donors with a good record in the submitter's earlier jobs are trusted from the start.
  if (redundancy === 'adaptive') await loadHistory(bus, { submitter: bus.self.identity });
  const reply =
    redundancy === 'adaptive' ? await bus.ask(ledgerContract.listReliableDonors, {}) : undefined;
  const trusted = reply?.ok ? reply.value.body.known : [];
  return {
    votes: 3,
    ...(trusted.length > 0 && { known: trusted }),
    ...(compare.close !== undefined && { close: compare.close }),
    ...(compare.module !== undefined && { comparator: compare.module }),
    ...(compare.sameEngine && { math: mathFingerprint() }),
  };
}
