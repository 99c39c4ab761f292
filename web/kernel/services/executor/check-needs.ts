// Adapts a run's dependencies for a check. A check is an ordinary run: it needs the donor's consent and a worker, and stops with them. Only the input of its sandbox differs.
import { concatBytes, equalBytes } from '../../lib/bytes.ts';
import { pack, slicePacked, unpack, type Packed } from '../../lib/packed.ts';
import { announcedIn } from '../../lib/packed-hash.ts';
import { decodeResultBlob } from '../../lib/result-blob.ts';
import { encodeValue } from '../../lib/value-codec.ts';
import { itemMsDefault } from '../../limits.ts';
import type { Check } from '../../protocol/contracts/executor.ts';
import { checkingOf, sharedFilesOf } from '../../protocol/job-manifest.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { RunNeeds } from './run.ts';
import type { SandboxPool } from './sandbox-pool.ts';

/** The MessagePack header of a two-element array. */
const pairHead = Uint8Array.of(0x92);

/** `comparators` is a separate pool, so that the job's sandbox stays loaded between its parts. */
export const needsOfCheck = (check: Check, range: Range, needs: RunNeeds, comparators: SandboxPool): RunNeeds =>
  check.kind === 'interval' ? needsOfInterval(check, needs) : needsOfComparison(check, range, { ...needs, pool: comparators });

function needsOfInterval({ from, to }: Extract<Check, { kind: 'interval' }>, needs: RunNeeds): RunNeeds {
  let restored: Uint8Array[] = [];
  return {
    ...needs,
    fetchAhead: async (manifest) => {
      await needs.fetchAhead(manifest);
      // The later state is mostly the earlier one and an increment.
      const pieces = new Map([...new Set([...from, ...to])].map((object) => [object, needs.state(object)]));
      restored = await Promise.all([...from, ...to].map((object) => pieces.get(object)!));
    },
    amend: (span) => ({ ...span, restored, check: { kind: 'interval', to: from.length } }),
  };
}

function needsOfComparison({ own, other }: Extract<Check, { kind: 'comparison' }>, range: Range, needs: RunNeeds): RunNeeds {
  let answers: (Packed | undefined)[] = [];
  const pairOf = (item: number): Uint8Array => {
    const [a, b] = answers.map((values) => values && slicePacked(values, item - range[0], item - range[0] + 1).bytes);
    if (a === undefined || b === undefined) return encodeValue(false);
    return equalBytes(a, b) ? encodeValue(true) : concatBytes([pairHead, a, b]);
  };
  return {
    ...needs,
    manifest: async (job) => {
      const manifest = await needs.manifest(job);
      const shared = sharedFilesOf(manifest).filter(({ role }) => role === 'data');
      // The seed is for items. With it, a comparator whose library draws an id at load would be refused in the middle of the job.
      const { seed: _, ...unseeded } = { seed: undefined, ...manifest };
      return { ...unseeded, v: manifest.v >= 3 ? 3 : 2, redundancy: 2, runtime: 'js', shared, itemMs: itemMsDefault };
    },
    code: async (manifest) => checkingOf(manifest).comparator ?? '',
    batches: async () => [{ batch: null, first: 0, input: { kind: 'range', items: range[1], offset: 0 } }],
    fetchAhead: async () => {
      answers = await Promise.all(
        [own, other].map(async ({ result, resultHash }) => announcedIn(decodeResultBlob(await needs.state(result)), range, resultHash)),
      );
    },
    amend: (span) => {
      const pairs = unpack(pack(Array.from({ length: span.end - span.first }, (_, place) => pairOf(span.first + place))))!;
      return { ...span, inputs: { kind: 'packed', encoding: 'value', ...pairs }, check: { kind: 'comparison' } };
    },
  };
}
