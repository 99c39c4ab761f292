// The message shown to a donor during and after the handover of unfinished work.
import type { HandoverProgress } from '../../protocol/contracts/scheduler.ts';
import { bytes, duration, formatWholeSeconds } from '../../data/text/format.ts';

export function formatHandover({
  state,
  ms,
  bytes: totalBytes,
  leftBytes,
}: HandoverProgress): string {
  if (state === 'done')
    return `Unfinished work was handed over in ${duration(ms)}. Other donors can continue from there.`;
  if (state === 'failed')
    return 'Unfinished work could not be handed over. Other donors can continue from its last checkpoint.';
  const sent = totalBytes - leftBytes;
  const left =
    sent > 0 && leftBytes > 0
      ? `, about ${formatWholeSeconds(Math.max(1_000, (ms * leftBytes) / sent))} to go`
      : '';
  return `Handing over unfinished work: ${bytes(sent)} of ${bytes(totalBytes)} sent${left}. Please keep this tab open until it is done.`;
}
