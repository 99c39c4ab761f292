import { useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import type { SnapshotStore } from '../snapshot-store.ts';
import { formatHandover } from './handover-message.ts';

const shownForMs = 60_000;

/** Explains why the tab is still uploading after work has stopped, and then shows the outcome. */
export function HandoverNotice({ now }: { now: number }) {
  const handOver = useSnapshot((snapshot) => snapshot.handOver);
  if (handOver === null || now - handOver.atMs > shownForMs) return null;
  return (
    <Notice tone={handOver.value.state === 'done' ? 'tide' : 'dusk'}>
      {formatHandover(handOver.value)}
    </Notice>
  );
}

const warn = (event: Event) => event.preventDefault();

/**
 * A closing tab gets no time to send anything, so the page can only have the browser ask for
 * confirmation.
 */
export function confirmCloseDuringHandover(snapshots: SnapshotStore): void {
  snapshots.subscribe(({ handOver }) => {
    if (handOver?.value.state === 'sending') addEventListener('beforeunload', warn);
    else removeEventListener('beforeunload', warn);
  });
}
