// The message shown to a donor during and after the handover of unfinished work.
import type { HandOver } from '../../kernel/protocol/contracts/scheduler.ts';
import { bytes, duration, ticking } from '../view/format.ts';

export function handOverWords({ state, ms, bytes: all, leftBytes }: HandOver): string {
  if (state === 'done') return `Unfinished work was handed over in ${duration(ms)}. Other donors continue from there.`;
  if (state === 'failed') return 'Unfinished work could not be handed over. Other donors continue from its last checkpoint.';
  const sent = all - leftBytes;
  const left = sent > 0 && leftBytes > 0 ? `, about ${ticking(Math.max(1_000, (ms * leftBytes) / sent))} to go` : '';
  return `Handing over unfinished work: ${bytes(sent)} of ${bytes(all)} sent${left}. Please keep this tab open until it is done.`;
}
