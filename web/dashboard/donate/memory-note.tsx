// Shows how much of the donor's memory limit is in use, and what that figure leaves out.
import { bytes } from '../../data/text/format.ts';
import { useSnapshot } from '../shell/deps.ts';

export function MemoryNote() {
  const usedMiB = useSnapshot(({ usedMemoryMiB }) => usedMemoryMiB);
  const limitMiB = useSnapshot(({ resources }) => resources?.value.limits.memoryMiB ?? 0);
  const hasPaused = useSnapshot(({ running }) => running.value.some(({ paused }) => paused));
  if (usedMiB === 0) return null;
  return (
    <p className="mute sm">
      Jobs and apps hold about {bytes(usedMiB * 2 ** 20)} of the {bytes(limitMiB * 2 ** 20)} of
      memory that you allow. JavaScript’s objects, strings and small arrays cannot be measured, and
      come on top. Code that never pauses may exceed the limit until its item ends.
      {hasPaused
        ? ' Paused parts do not compute, and continue when this machine is free. “Stop donating” frees their memory.'
        : null}
    </p>
  );
}
