// The decisions of an audit (rule 17): what is sampled, and which events follow from the
// mismatches. Pure.
import {
  auditSampleSize,
  auditSamplesMax,
  drawSample,
} from '../../../../protocol/verification/audit-sample.ts';
import type { IdentityId } from '../../../../lib/ids.ts';
import { countItems, intersect, subtract, union } from '../../../../lib/collections/range-list.ts';
import { auditExcludedMax, partTargetMs } from '../../../../protocol/limits.ts';
import type { DecidedSpan } from '../../../../protocol/contracts/ledger.ts';
import {
  acceptedSpansMax,
  failedRangesMax,
  type AuditState,
  type EventBody,
} from '../../../../protocol/jobs/ledger-event.ts';
import { wrongMaxOf, type JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';

const batchItemsMax = 256;

export interface AuditSample {
  /**
   * The results under audit, fixed before the draw. Only these very events are accepted, so none
   * can be replaced afterwards.
   */
  readonly pending: readonly DecidedSpan[];
  readonly drawn: readonly { readonly item: number; readonly span: DecidedSpan }[];
  readonly before: AuditState;
}

export interface AuditMismatch {
  readonly item: number;
  /** Undefined if its bundle cannot be read, or the item is nondeterministic. */
  readonly by: IdentityId | undefined;
}

export const sampleSizeOf = (manifest: JobManifest, { failedSamples }: AuditState): number =>
  auditSampleSize(failedSamples, wrongMaxOf(manifest));

export function drawAuditSample(
  pending: readonly DecidedSpan[],
  manifest: JobManifest,
  before: AuditState,
  fraction: () => number,
): AuditSample {
  let [at, skipped] = [0, 0];
  const drawn = drawSample(itemsIn(pending), sampleSizeOf(manifest, before), fraction).map(
    (position) => {
      while (position - skipped >= countItems([pending[at]!.range]))
        skipped += countItems([pending[at++]!.range]);
      return { item: pending[at]!.range[0] + position - skipped, span: pending[at]! };
    },
  );
  return { pending, drawn, before };
}

/**
 * Short items share a run, because a sandbox has to be restarted between runs of different jobs.
 * Each of `workers` gets a batch.
 */
export function auditBatchesOf(
  drawn: AuditSample['drawn'],
  workers: number,
): AuditSample['drawn'][] {
  const itemMs =
    drawn.reduce((sum, { span }) => sum + span.tookMs / countItems([span.range]), 0) / drawn.length;
  return chunks(
    drawn,
    Math.max(
      1,
      Math.min(
        batchItemsMax,
        Math.ceil(drawn.length / workers),
        Math.floor(partTargetMs / (itemMs || 1)),
      ),
    ),
  );
}

/** Whether every pending item is recomputed, so that nothing is left to chance. */
export const isExhaustive = ({ pending, drawn }: AuditSample): boolean =>
  drawn.length === itemsIn(pending);

export const authorsOf = (mismatches: readonly AuditMismatch[]): IdentityId[] => [
  ...new Set(mismatches.flatMap(({ by }) => by ?? [])),
];

/** `suspect`: the pending items whose authors are behind a mismatch. */
export function concludeAudit(
  sample: AuditSample,
  submitter: IdentityId,
  mismatches: readonly AuditMismatch[],
  suspect: readonly Range[],
): EventBody[] {
  const { pending, before } = sample;
  const wrong = union(mismatches.map(({ item }): Range => [item, item + 1]));
  const failedSamples = before.failedSamples + 1;
  const isLast = failedSamples >= auditSamplesMax;
  const isVerified = wrong.length === 0 || isExhaustive(sample);
  const passed = isVerified ? acceptances(pending, (range) => subtract([range], wrong)) : [];
  const reset = { failedSamples: 0, excluded: [] };
  if (wrong.length === 0) {
    const { found } = before;
    return [
      ...(before.failedSamples === 0
        ? []
        : [setting({ audit: { ...reset, ...(found && { found }) } })]),
      ...passed.map((body, i) => (i === 0 ? { ...body, sampled: sample.drawn.length } : body)),
    ];
  }
  const otherAuthors = authorsOf(mismatches).filter((author) => author !== submitter);
  const voided = isLast ? [] : isVerified ? wrong : union([...wrong, ...suspect]);
  const found = {
    sampled: (before.found?.sampled ?? 0) + sample.drawn.length,
    mismatches: (before.found?.mismatches ?? 0) + mismatches.length,
    voided: (before.found?.voided ?? 0) + countItems(voided),
    donors: withDonors(before.found?.donors ?? [], otherAuthors),
  };
  if (isVerified && isLast)
    return [
      setting({ audit: { ...reset, found } }),
      ...passed,
      ...acceptances(pending, (range) => intersect([range], wrong), true),
    ];
  const excluded = withDonors(before.excluded, otherAuthors);
  const audit = { failedSamples, excluded, mismatch: wrong[0]![0], found };
  if (isLast) return [setting({ audit: { ...audit, abandoned: true } })];
  // The ledger chooses the round.
  const rounds = chunks(voided, failedRangesMax).map((ranges) => ({ round: 1, ranges }));
  return [...rounds.map((round) => setting({ audit, round })), ...passed];
}

const withDonors = (before: readonly IdentityId[], more: readonly IdentityId[]): IdentityId[] =>
  [...new Set([...before, ...more])].slice(0, auditExcludedMax);

function acceptances(
  pending: readonly DecidedSpan[],
  select: (range: Range) => [number, number][],
  nondeterministic?: true,
): Extract<EventBody, { kind: 'accepted' }>[] {
  const spans = pending.flatMap(({ range, event }) =>
    select(range).map((subset) => ({
      range: subset,
      event,
      ...(nondeterministic && { unsteady: nondeterministic }),
    })),
  );
  return chunks(spans, acceptedSpansMax).map((subset) => ({ kind: 'accepted', spans: subset }));
}

const setting = (
  fields: Omit<Extract<EventBody, { kind: 'setting' }>, 'kind' | 'version'>,
): EventBody => ({
  kind: 'setting',
  version: 1,
  ...fields,
});

const itemsIn = (spans: readonly DecidedSpan[]): number =>
  countItems(spans.map(({ range }) => range));

const chunks = <T>(all: readonly T[], size: number): T[][] =>
  Array.from({ length: Math.ceil(all.length / size) }, (_, i) =>
    all.slice(i * size, (i + 1) * size),
  );
