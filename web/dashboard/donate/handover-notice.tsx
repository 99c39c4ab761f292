import { useSnapshot, type DashboardDeps } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { formatHandover } from './handover-message.ts';

const shownForMs = 60_000;

/** Explains why the tab should stay open during a handover, and then shows the outcome. */
export function HandoverNotice({ now }: { now: number }) {
  const handOver = useSnapshot((snapshot) => snapshot.handOver);
  if (handOver === null || now - handOver.atMs > shownForMs) return null;
  return (
    <Notice tone={handOver.value.state === 'done' ? 'tide' : 'dusk'}>
      {formatHandover(handOver.value)}
    </Notice>
  );
}

/**
 * A closing tab gets no time to send anything, so the page can only have the browser ask for
 * confirmation. The handover then proceeds if the donor stays.
 */
export function confirmCloseWithUnsentWork({ snapshots, donor }: DashboardDeps): void {
  const confirm = (event: Event) => {
    event.preventDefault();
    if (snapshots.getState().hasMuchUnsent) void donor.handOver();
  };
  snapshots.subscribe(({ handOver, hasMuchUnsent }) => {
    if (hasMuchUnsent || handOver?.value.state === 'sending')
      addEventListener('beforeunload', confirm);
    else removeEventListener('beforeunload', confirm);
  });
}
