// Adapts a run's dependencies for a check. A check is an ordinary run: it needs the donor's consent
// and a worker, and stops with them. Only the input of its sandbox differs.
import { concatBytes, equalBytes } from '../../../lib/bytes/bytes.ts';
import { pack, slicePacked, unpack, type Packed } from '../../../lib/bytes/packed-list.ts';
import { announcedIn } from '../../../protocol/jobs/result-hash.ts';
import { decodeResultBlob } from '../../../protocol/formats/result-blob-codec.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { returnedBytesOf } from '../../../protocol/verification/without-reports.ts';
import { itemMsDefault } from '../../../protocol/limits.ts';
import type { Check } from '../../../protocol/contracts/executor.ts';
import { isSharedData, sharedFilesOf } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { RunDeps } from './run-deps.ts';
import type { SandboxPool } from './sandbox-pool.ts';

/** The MessagePack header of a two-element array. */
const pairHeader = Uint8Array.of(0x92);

/** `comparators` is a separate pool, so that the job's sandbox stays loaded between its parts. */
export const runDepsOfCheck = (
  check: Check,
  range: Range,
  deps: RunDeps,
  comparators: SandboxPool,
): RunDeps =>
  check.kind === 'interval'
    ? runDepsOfInterval(check, deps)
    : runDepsOfComparison(check, range, { ...deps, pool: comparators });

function runDepsOfInterval(
  { from, to }: Extract<Check, { kind: 'interval' }>,
  deps: RunDeps,
): RunDeps {
  let restored: Uint8Array[] = [];
  return {
    ...deps,
    fetchAhead: async (manifest, onProgress) => {
      await deps.fetchAhead(manifest, onProgress);
      // The later state is mostly the earlier one and an increment.
      const chunks = new Map(
        [...new Set([...from, ...to])].map((object) => [object, deps.state(object)]),
      );
      restored = await Promise.all([...from, ...to].map((object) => chunks.get(object)!));
    },
    amend: (span) => ({ ...span, restored, check: { kind: 'interval', to: from.length } }),
  };
}

function runDepsOfComparison(
  { own, other }: Extract<Check, { kind: 'comparison' }>,
  range: Range,
  deps: RunDeps,
): RunDeps {
  let results: (Packed | undefined)[] = [];
  let keepsFiles = false;
  const pairOf = (item: number): Uint8Array => {
    const [a, b] = results.map(
      (values) => values && slicePacked(values, item - range[0], item - range[0] + 1).bytes,
    );
    if (a === undefined || b === undefined) return encodeValue(false);
    if (equalBytes(a, b)) return encodeValue(true);
    return concatBytes([pairHeader, ...(keepsFiles ? [a, b].map(returnedBytesOf) : [a, b])]);
  };
  return {
    ...deps,
    manifest: async (job) => {
      const manifest = await deps.manifest(job);
      keepsFiles = manifest.keepFiles === true;
      const shared = sharedFilesOf(manifest).filter(isSharedData);
      // The seed is for items. With it, a comparator whose library draws an id at load would be
      // refused in the middle of the job.
      const { seed: _, ...unseeded } = manifest;
      return {
        ...unseeded,
        redundancy: 2,
        runtime: 'js',
        shared,
        itemMs: itemMsDefault,
      };
    },
    code: async (manifest) => manifest.comparator ?? '',
    batches: async () => [
      { batch: null, first: 0, input: { kind: 'range', items: range[1], offset: 0 } },
    ],
    fetchAhead: async () => {
      results = await Promise.all(
        [own, other].map(async ({ result, resultHash }) =>
          announcedIn(decodeResultBlob(await deps.state(result)), range, resultHash),
        ),
      );
    },
    amend: (span) => {
      const pairs = unpack(
        pack(
          Array.from({ length: span.end - span.first }, (_, offset) => pairOf(span.first + offset)),
        ),
      )!;
      return {
        ...span,
        inputs: { kind: 'packed', encoding: 'value', ...pairs },
        check: { kind: 'comparison' },
      };
    },
  };
}
