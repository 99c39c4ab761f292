import { useSnapshot } from '../shell/deps.ts';
import type { SnapshotStore } from '../snapshots.ts';
import { handOverWords } from './hand-over-words.ts';

const shownForMs = 60_000;

/** Why the line is in use though the work has stopped, and then how that went. */
export function HandOverLine({ now }: { now: number }) {
  const handOver = useSnapshot((snapshot) => snapshot.handOver);
  return handOver === null || now - handOver.atMs > shownForMs ? null : <p className="sm">{handOverWords(handOver.value)}</p>;
}

const warn = (event: Event) => event.preventDefault();

/** A closing tab gets no time to send anything. All that a page can do is have the browser ask first. */
export function askBeforeClosingDuringHandOver(snapshots: SnapshotStore): void {
  snapshots.subscribe(({ handOver }) => {
    if (handOver?.value.state === 'sending') addEventListener('beforeunload', warn);
    else removeEventListener('beforeunload', warn);
  });
}
