// Describes what this tab does with the parts that it holds, for its page and its title.
import type { Running } from '../../protocol/contracts/executor.ts';
import { countBusyCores } from './busy-cores.ts';

export type DonorWork = 'computing' | 'throttled' | 'loading' | 'preparing' | 'none';

/** A break between two parts that is shorter than this counts as computing. */
export const gapMsMax = 1_000;

export function donorWorkOf(running: readonly Running[]): DonorWork {
  if (countBusyCores(running) > 0) return 'computing';
  if (running.some(({ throttled }) => throttled)) return 'throttled';
  if (running.some(({ loading }) => loading)) return 'loading';
  return running.some(isAhead) ? 'preparing' : 'none';
}

const isAhead = ({ phase, loading }: Running) =>
  phase === 'waiting' || (phase === 'fetching' && loading === undefined);

/** Passes the runs on to `show`, except during a short break after which work may go on. */
export function bridgeGaps(show: (running: readonly Running[]) => void, mayWork: () => boolean) {
  let latest: readonly Running[] = [];
  let isShownBusy = false;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const stop = () => {
    clearTimeout(timer);
    timer = undefined;
  };
  const flush = () => {
    stop();
    isShownBusy = countBusyCores(latest) > 0;
    show(latest);
  };
  const update = (running: readonly Running[]) => {
    latest = running;
    if (isShownBusy && running.every(isAhead) && mayWork()) timer ??= setTimeout(flush, gapMsMax);
    else flush();
  };
  return { update, stop };
}
