// Builds a job's manifest from its options and its stored objects. Pure.
import { defaultRuntime, descriptorOf } from '../../api/runtimes.ts';
import { mentionsCheckpoint } from '../../kernel/lib/jobs/runtimes.ts';
import { itemMsDefault, jobItemsMax } from '../../kernel/limits.ts';
import type { Checking, JobManifest, SharedFile } from '../../kernel/protocol/jobs/job-manifest.ts';
import { redundancyOf } from './checking-manifest-fields.ts';
import type { ResolvedSpec } from './resolve-layers.ts';
import type { JobSpec } from '../types.ts';

type Origin = 'network' | 'submitter' | 'home' | 'nonce' | 'createdAt' | 'expires';
type Stored = 'code' | 'codeHash' | 'reduce' | 'args' | 'input';

export interface Submission extends Pick<JobManifest, Origin | Stored> {
  readonly files: readonly SharedFile[];
  readonly columns: readonly string[] | undefined;
  readonly checking: Checking;
  /**
   * Older tabs compute only the versions that they know, but only version 3 and later spread over
   * several groups.
   */
  readonly suitsOlderTabs: boolean;
}

export function toManifest(spec: ResolvedSpec, submission: Submission): JobManifest {
  const {
    network,
    submitter,
    home,
    nonce,
    createdAt,
    expires,
    code,
    codeHash,
    reduce,
    args,
    input,
    files,
    columns,
  } = submission;
  const { runtime = defaultRuntime, open = false, limits = {}, purpose } = spec;
  const redundancy = redundancyOf(spec, files);
  const version1 = {
    network,
    submitter,
    home,
    nonce,
    name: spec.name.trim(),
    createdAt,
    expires,
    code,
    codeHash,
    reduce,
    args,
    input,
    ...(open && { open }),
    runtime,
    redundancy,
    priority: spec.priority ?? 0,
    failuresMax: spec.failuresMax ?? (open ? jobItemsMax : input.items),
    itemMs: limits.itemMs ?? itemMsDefault,
    ...(limits.totalMs !== undefined && { totalMs: limits.totalMs }),
    ...(limits.memoryMiB !== undefined && { memoryMiB: limits.memoryMiB }),
  } as const;
  const version2 = {
    ...(purpose && { purpose: { ...purpose } }),
    ...(files.length > 0 && { shared: [...files] }),
    ...(columns && { columns: [...columns] }),
    ...((savesItems(spec) || files.some(({ role }) => role === 'stoppable')) && {
      checkpoints: true as const,
    }),
    ...submission.checking,
    ...(spec.layers && { layers: [...spec.layers] }),
  };
  const version3 = {
    ...(spec.seed !== undefined && { seed: String(spec.seed) }),
  };
  // Earlier versions ban honest donors for a flaky function, so a checked job is left to current
  // tabs.
  if (redundancy !== 1)
    return {
      v: 4,
      ...version1,
      ...version2,
      ...version3,
      ...(spec.wrongMax !== undefined && { wrongMax: spec.wrongMax }),
    };
  if (runtime !== 'js' || Object.keys(version3).length > 0 || !submission.suitsOlderTabs)
    return { v: 3, ...version1, ...version2, ...version3, redundancy };
  return Object.keys(version2).length === 0
    ? { v: 1, ...version1, runtime, redundancy }
    : { v: 2, ...version1, ...version2, redundancy };
}

/**
 * Whether items save checkpoints: as the option says, or else if the code mentions them. Stored
 * code is not inspected.
 */
const savesItems = ({ code, runtime, checkpoints }: JobSpec): boolean =>
  descriptorOf(runtime).checkpoints === 'explicit' &&
  (checkpoints ?? (typeof code === 'string' && mentionsCheckpoint(code)));
