// Validates jobs and events before they are stored, whatever their source. Pure; each rejection is
// a message for the user.
//
// An event is validated only against itself and the manifest, never against other events, so every
// replica rejects the same ones.
import { peerBelongsTo, type JobId } from '../../../../lib/ids.ts';
import { jobItemsMax, jobLifeMsMax } from '../../../../protocol/limits.ts';
import type { EventBody, LedgerEvent } from '../../../../protocol/jobs/ledger-event.ts';
import {
  isAudited,
  isVoted,
  type JobInput,
  type JobManifest,
} from '../../../../protocol/jobs/job-manifest.ts';
import { refusalOfLayers } from '../../../../protocol/jobs/validate-layer-modules.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import {
  fitsItsVersion,
  hasLanes,
  votesByItem,
  isShardable,
} from '../../../../protocol/formats/job-rules.ts';

/**
 * How far an item's wall time may exceed its limit: a throttled worker still computes a tenth of
 * the time.
 */
const runTimeFactorMax = 10;
/** Wall clocks differ, so a job from this far in the future is still accepted. */
const clockSkewMsMax = 24 * 3_600_000;

const notChecked = 'This job does not check results by vote.';
const otherChecks = 'This job does not use this kind of check.';

const notShardable = 'A job of this manifest version has no shards.';

export const jobDeletedReason = 'The job was deleted by its submitter.';

/**
 * Why the manifest is rejected; undefined if it is valid. `wallMs` is the local time in ms since
 * 1970.
 */
export function validateJob(
  manifest: JobManifest,
  network: string,
  wallMs: number,
): string | undefined {
  const { createdAt, expires } = manifest;
  if (manifest.network !== network) return 'The job belongs to another network.';
  if (!fitsItsVersion(manifest)) return 'The job has options that its manifest version lacks.';
  if (expires <= createdAt) return 'The job expires before its creation time.';
  if (expires - createdAt > jobLifeMsMax)
    return `A job lives at most ${jobLifeMsMax / 86_400_000} days.`;
  if (createdAt > wallMs + clockSkewMsMax)
    return "The job's creation time is in the future. Check the system clock.";
  if (manifest.rerun && (manifest.open || manifest.input.items > manifest.rerun.items))
    return 'A rerun cannot have more items than the job before it.';
  return validateInput(manifest.input) ?? refusalOfLayers(manifest, manifest.layers);
}

function validateInput(input: JobInput): string | undefined {
  if (input.items > jobItemsMax) return `A job has at most ${jobItemsMax} items.`;
  if (
    input.kind === 'range' &&
    !(Number.isSafeInteger(input.offset) && Number.isSafeInteger(input.offset + input.items))
  ) {
    return "The job's range exceeds the safe integer limit.";
  }
  if (input.kind === 'items' || input.kind === 'lines') {
    const listed = input.perSegment.reduce((sum, count) => sum + count, 0);
    if (listed !== input.items) return "The job's item count does not match its input.";
  }
  return undefined;
}

/** Why the event is rejected; undefined if it is valid. */
export function validateEvent(
  event: LedgerEvent,
  job: JobId,
  manifest: JobManifest,
): string | undefined {
  const { body } = event;
  if (event.job !== job) return 'The event belongs to another job.';
  if (!peerBelongsTo(event.actor, event.identity))
    return "The event's signer does not match its actor.";
  const own = manifest.input.items;
  const items = manifest.open === true ? jobItemsMax : own;
  const outside = ([, end]: Range) => end > items;
  const onlySubmitter =
    event.identity === manifest.submitter ? undefined : "Only the job's submitter may do this.";
  switch (body.kind) {
    case 'computed':
      if (
        outside(body.range) ||
        (body.batch === undefined ? body.range[1] > own : manifest.open !== true)
      )
        return 'The event refers to items outside the job.';
      if (!isVoted(manifest) && (body.near !== undefined || body.opens !== undefined))
        return notChecked;
      if (body.resumed && manifest.redundancy !== 'intervals') return otherChecks;
      if ((body.lane && !hasLanes(manifest)) || (body.shard?.unsteady && !votesByItem(manifest)))
        return otherChecks;
      if (body.shard !== undefined && !isShardable(manifest)) return notShardable;
      if (
        body.shard !== undefined &&
        !ascendingWithin(body.shard.gaps, [body.range[0] + 1, body.range[1] - 1])
      )
        return 'The gaps of the delivery are not inside its range.';
      return ascendingWithin(body.failed, body.range)
        ? undefined
        : 'The failed items are unsorted or out of range.';
    case 'sealed':
    case 'tied':
    case 'recomputed':
    case 'compared':
    case 'repeated':
      if (!isVoted(manifest)) return notChecked;
      if (body.kind === 'compared' && manifest.comparator === undefined) return otherChecks;
      if ((body.kind === 'tied' || body.kind === 'recomputed') && !votesByItem(manifest))
        return otherChecks;
      if (body.kind === 'recomputed' && onlySubmitter !== undefined) return onlySubmitter;
      if (body.kind === 'repeated' && manifest.redundancy !== 'intervals') return otherChecks;
      return outside(body.range) ||
        (body.batch === undefined ? body.range[1] > own : manifest.open !== true)
        ? 'The event refers to items outside the job.'
        : undefined;
    case 'accepted':
      if (
        !votesByItem(manifest) &&
        !isAudited(manifest) &&
        body.spans.some(({ unsteady }) => unsteady)
      )
        return otherChecks;
      return (
        onlySubmitter ??
        (body.spans.some(({ range }) => outside(range))
          ? 'The event refers to items outside the job.'
          : undefined)
      );
    case 'withdrawn':
      if (manifest.open !== true && body.ranges.length > 0)
        return 'Only items of a job that was submitted open can be withdrawn.';
      return (
        onlySubmitter ??
        (body.ranges.some(outside) ? 'The event refers to items outside the job.' : undefined)
      );
    case 'setting':
      return (
        onlySubmitter ??
        (body.round?.ranges.some(outside)
          ? 'The event refers to items outside the job.'
          : undefined) ??
        (body.layers !== undefined && manifest.layers === undefined
          ? 'The job was submitted without a list of layers.'
          : undefined) ??
        refusalOfLayers(manifest, body.layers) ??
        (body.audit !== undefined && isVoted(manifest) ? otherChecks : undefined) ??
        validateAppend(body, manifest)
      );
    case 'leased':
    case 'revoked':
      if (body.ranges.some(outside)) return 'The event refers to items outside the job.';
      return isShardable(manifest) ? undefined : notShardable;
    case 'sharded':
    case 'homed':
      return isShardable(manifest) ? undefined : notShardable;
    case 'lent':
      return body.ranges.some(outside)
        ? 'The event refers to items outside the job.'
        : ascendingWithin(body.ranges, [0, items])
          ? undefined
          : 'The lent items are not in order.';
    case 'interrupted':
      return outside([body.item, body.item + 1]) || body.ranMs > runTimeFactorMax * manifest.itemMs
        ? "The event's item or run time is out of range."
        : undefined;
    case 'unloadable':
      return undefined;
  }
}

function validateAppend(
  { append, close }: Extract<EventBody, { kind: 'setting' }>,
  manifest: JobManifest,
): string | undefined {
  if (append === undefined && close === undefined) return undefined;
  if (manifest.open !== true) return 'The job is closed.';
  if (append === undefined) return undefined;
  const { after, first, input } = append;
  if (input.items === 0) return 'The input is empty: there is nothing to run.';
  const own = manifest.input.items;
  if (after === null ? first !== own : first <= own)
    return 'The input does not begin where the one before it ends.';
  if (first + input.items > jobItemsMax) return `A job has at most ${jobItemsMax} items.`;
  return validateInput(input);
}

function ascendingWithin(ranges: readonly Range[], [first, end]: Range): boolean {
  let at = first;
  for (const [from, to] of ranges) {
    if (from < at || to > end) return false;
    at = to;
  }
  return true;
}
