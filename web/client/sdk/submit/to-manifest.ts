// Builds a job's manifest from its options and its stored objects. Pure.
import { defaultRuntime, descriptorOf } from '../../api/runtimes.ts';
import {
  integersVersion,
  itemMsDefault,
  jobItemsMax,
  manifestVersion,
} from '../../../protocol/limits.ts';
import type { Checking, JobManifest, SharedFile } from '../../../protocol/jobs/job-manifest.ts';
import { redundancyOf } from './checking-manifest-fields.ts';
import type { ResolvedSpec } from '../spec/resolve-layers.ts';
import type { JobSpec } from '../../api/types.ts';

type Origin = 'network' | 'submitter' | 'home' | 'nonce' | 'createdAt' | 'expires';
type Stored = 'code' | 'codeHash' | 'reduce' | 'args' | 'input' | 'rerun';

export interface Submission extends Pick<JobManifest, Origin | Stored> {
  readonly files: readonly SharedFile[];
  readonly columns: readonly string[] | undefined;
  readonly checking: Checking;
}

/** Only its caller reads a transient job, so that has no use after its date. */
export const softExpiryOf = ({ expiresAt, transient }: JobSpec): true | undefined =>
  (expiresAt === undefined && transient !== true) || undefined;

export function toManifest(spec: ResolvedSpec, submission: Submission): JobManifest {
  const { files, columns, checking, ...fields } = submission;
  const { runtime = defaultRuntime, open = false, limits = {}, purpose } = spec;
  return {
    v: manifestVersion,
    ...fields,
    ...(softExpiryOf(spec) && { softExpiry: true }),
    name: spec.name.trim(),
    ...(open && { open }),
    ...(spec.transient === true && { transient: true }),
    ...((spec.autoRelease ?? spec.expiresAt === undefined) && { autoRelease: true }),
    runtime,
    ...(runtime === 'python' && { integers: integersVersion }),
    ...(spec.keepFiles === true && { keepFiles: true }),
    redundancy: redundancyOf(spec, files),
    priority: spec.priority ?? 0,
    failuresMax: spec.failuresMax ?? (open ? jobItemsMax : fields.input.items),
    itemMs: limits.itemMs ?? itemMsDefault,
    ...(limits.totalMs !== undefined && { totalMs: limits.totalMs }),
    ...(limits.memoryMiB !== undefined && { memoryMiB: limits.memoryMiB }),
    ...(purpose && { purpose: { ...purpose } }),
    ...(files.length > 0 && { shared: [...files] }),
    ...(columns && { columns: [...columns] }),
    ...((savesItems(spec) || files.some(({ role }) => role === 'stoppable')) && {
      checkpoints: true as const,
    }),
    ...checking,
    ...(spec.layers && { layers: [...spec.layers] }),
    ...(spec.seed !== undefined && { seed: String(spec.seed) }),
    ...(spec.timeZone !== undefined && { timeZone: spec.timeZone }),
    ...(spec.locale !== undefined && { locale: spec.locale }),
    ...(spec.wrongMax !== undefined && { wrongMax: spec.wrongMax }),
  };
}

const savesItems = ({ runtime, checkpoints }: JobSpec): boolean =>
  descriptorOf(runtime).checkpoints === 'explicit' && checkpoints === true;
