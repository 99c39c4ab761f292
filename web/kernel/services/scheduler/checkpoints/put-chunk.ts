// Stores one chunk of an item's state as an object.
import type { ObjectId } from '../../../../lib/ids.ts';
import { putSegmentsInFlightMax, segmentBytes } from '../../../../protocol/limits.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import type { JobTag } from '../../../../protocol/objects/retention-record.ts';
import type { Bus } from '../../../../platform/service.ts';

/** For one segment, so that a large state gets through a slow line too. */
const timeoutMs = 120_000;

interface ObjectSettings extends Pick<JobManifest, 'name' | 'expires' | 'softExpiry'> {
  readonly type: string;
  readonly owner?: JobManifest['submitter'];
  readonly job?: JobTag;
  readonly staged?: true;
}

/** Undefined if no store accepts it, or if it is cancelled before its last segment. */
export async function putChunk(
  bus: Bus,
  settings: ObjectSettings,
  chunk: Uint8Array,
  onSent?: (bytes: number) => void,
  isCancelled?: () => boolean,
): Promise<{ readonly id: ObjectId; readonly copies: number } | undefined> {
  if (chunk.length <= segmentBytes && !settings.staged) {
    const request = { ...settings, segments: [0] };
    const options = { buffers: [chunk], timeoutMs };
    const stored = await bus.ask(blocksContract.putObject, request, options);
    return stored.ok ? stored.value.body : undefined;
  }
  const begun = await bus.ask(blocksContract.beginPut, settings);
  if (!begun.ok) return undefined;
  const { put } = begun.value.body;
  let next = 0;
  const send = async (): Promise<boolean> => {
    while (next < chunk.length) {
      if (isCancelled?.()) return false;
      const segment = chunk.subarray(next, (next += segmentBytes));
      const options = { buffers: [segment], timeoutMs };
      const added = await bus.ask(blocksContract.addSegment, { put, data: 0 }, options);
      if (!added.ok) return false;
      onSent?.(segment.length);
    }
    return true;
  };
  const sent = await Promise.all(Array.from({ length: putSegmentsInFlightMax }, send));
  const stored = sent.every(Boolean)
    ? await bus.ask(blocksContract.finishPut, { put }, { timeoutMs })
    : undefined;
  if (stored?.ok === true) return stored.value.body;
  await bus.ask(blocksContract.abortPut, { put });
  return undefined;
}
