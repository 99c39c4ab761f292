import { useDeps } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { usePolled } from '../shell/use-polled.ts';
import { formatUnreachable } from './connectivity-messages.ts';

/** Tells a donor why no work arrives, if the cause is its connection. */
export function UnreachableNotice() {
  const connectivity = usePolled(useDeps().network.ways, 10_000).value;
  if (!connectivity?.obstacle || connectivity.unreached === 0) return null;
  return <Notice tone="dusk">{formatUnreachable(connectivity)}</Notice>;
}
