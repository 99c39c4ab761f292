// Decides how a job without `redundancy` is checked. Every interface submits through here.
import type { Checking, JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { defaultRedundancy } from '../../api/job-spec.ts';
import type { JobSpec } from '../../api/types.ts';
import type { KernelHost } from '../host/kernel-host.ts';

export type ChosenCheck = Pick<JobManifest, 'redundancy'> & Pick<Checking, 'own'>;

export function chooseCheck(spec: JobSpec, host: KernelHost): ChosenCheck {
  const { redundancy = defaultRedundancy(spec) } = spec;
  if (host.hasStrangers !== true) return { redundancy: spec.redundancy ?? 1 };
  // A number that the user chose applies to their own machines too.
  if (spec.redundancy !== undefined && redundancy !== 'adaptive') return { redundancy };
  const local = host.localDonor === undefined ? [] : [host.localDonor];
  return { redundancy, own: [host.bus().self.identity, ...local] };
}
