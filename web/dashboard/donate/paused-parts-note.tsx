// Explains what the donor's paused parts cost, and how to get rid of them.
import { bytes } from '../../data/text/format.ts';
import { useSnapshot } from '../shell/deps.ts';

export function PausedPartsNote() {
  const heldMiB = useSnapshot(({ running }) =>
    running.value.reduce((sum, { paused }) => sum + (paused?.memoryMiB ?? 0), 0),
  );
  const limitMiB = useSnapshot(({ resources }) => resources?.value.limits.memoryMiB ?? 0);
  if (heldMiB === 0) return null;
  return (
    <p className="mute sm">
      Paused parts do not compute, and continue when this machine is free. They hold about{' '}
      {bytes(heldMiB * 2 ** 20)} of the {bytes(limitMiB * 2 ** 20)} of memory that you allow. “Stop
      donating” frees it.
    </p>
  );
}
