// What a donor is told while unfinished work goes to others, and afterwards. Pure.
import type { HandOver } from '../../kernel/protocol/contracts/scheduler.ts';
import { bytes, duration } from '../view/format.ts';

export function handOverWords({ state, ms, bytes: all, leftBytes }: HandOver): string {
  if (state === 'done') return `Unfinished work was handed over in ${duration(ms)}. Nothing was lost.`;
  if (state === 'failed') return 'Unfinished work could not be handed over. Others go on from its last checkpoint.';
  const sent = all - leftBytes;
  const left = sent > 0 && leftBytes > 0 ? `, about ${duration(Math.ceil((ms * leftBytes) / sent / 1_000) * 1_000)} to go` : '';
  return `Handing over unfinished work: ${bytes(sent)} of ${bytes(all)} sent${left}. Please keep this tab open until it is done.`;
}
