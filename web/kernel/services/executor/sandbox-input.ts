// Converts a job's manifest and input to what its sandbox receives.
import type { JobId } from '../../../lib/ids.ts';
import { itemBytesMaxOf } from '../../../protocol/jobs/item-size.ts';
import { hasFormerIntegers, hasFormerValues } from '../../../protocol/formats/job-rules.ts';
import { semanticsOf } from '../../../protocol/sandbox/clock-and-seed-semantics.ts';
import {
  hasCheckpoints,
  sharedFilesOf,
  type JobManifest,
} from '../../../protocol/jobs/job-manifest.ts';
import { preloadedModulesOf } from '../../../protocol/jobs/validate-layer-modules.ts';
import { listedFileOf, type SandboxSpan } from '../../../protocol/sandbox/sandbox-types.ts';
import type { InputSpan } from '../../../protocol/formats/input-spans.ts';
import type { RunDeps } from './run-deps.ts';
import type { LoadableJob } from './sandbox-pool.ts';
import { codeCacheKeyOf } from './sharing-keys.ts';

export function loadableOf(
  id: JobId,
  manifest: JobManifest,
  code: Uint8Array | string,
  deps: Pick<RunDeps, 'shared'>,
  reuseKey?: string,
): LoadableJob {
  const shared = sharedFilesOf(manifest);
  const modules = preloadedModulesOf(manifest);
  const job: LoadableJob['job'] = {
    runtime: manifest.runtime,
    code,
    args: manifest.args,
    ...semanticsOf(id, manifest),
    ...(hasFormerIntegers(manifest) && { formerIntegers: true as const }),
    ...(hasFormerValues(manifest) && { formerValues: true as const }),
    itemMs: manifest.itemMs,
    ...(manifest.memoryMiB !== undefined && { memoryMiB: manifest.memoryMiB }),
    ...(shared.length > 0 && {
      shared: shared.map(listedFileOf),
    }),
    ...(modules.length > 0 && { modules }),
    resultItemBytesMax: itemBytesMaxOf(manifest),
    ...(hasCheckpoints(manifest) && { checkpoints: true }),
    ...(reuseKey !== undefined && { isRewindable: true }),
  };
  return { job, read: deps.shared(manifest), codeCacheKey: codeCacheKeyOf(manifest), reuseKey };
}

/**
 * Items [next, end) of a span, clipped to it. The bytes are copied, because the whole buffer is
 * sent to the sandbox.
 */
export function spanOf(
  { first, end: last, offset, inputs, indices }: InputSpan,
  next: number,
  end: number,
  careful: boolean,
): SandboxSpan {
  const until = Math.min(end, last);
  const span = {
    first: next,
    end: until,
    offset,
    inputs,
    careful,
    ...(indices && { indices: indices.slice(next - first, until - first) }),
  };
  if (inputs.kind === 'range' || (next === first && until === last)) return span;
  const base = next === first ? 0 : inputs.ends[next - first - 1]!;
  const ends = inputs.ends.slice(next - first, until - first).map((value) => value - base);
  return {
    ...span,
    inputs: { ...inputs, bytes: inputs.bytes.slice(base, base + ends.at(-1)!), ends },
  };
}
