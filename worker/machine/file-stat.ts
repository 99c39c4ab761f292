// What `stat` reports. Without an item clock (before manifest version 3) all timestamps are zero.
import type { ItemClock } from '../item/clock.ts';
import type { FileTimes, FileType, NewTimes, Stat } from './syscall-types.ts';
import { hasMetadata, type Entry } from './file-system.ts';
import type { Machine } from './machine-state.ts';

export function typeOf({ posix, output }: Machine, entry: Entry): FileType {
  if (entry.kind === 'folder' || entry.kind === 'pipe' || entry.kind === 'symlink')
    return entry.kind;
  if (!posix) return 'file';
  // Standard output and error can be neither rewound nor truncated.
  if (entry === output || (entry.kind === 'sink' && entry.told)) return 'pipe';
  return entry.kind === 'file' || entry.kind === 'shared' ? 'file' : 'characterDevice';
}

export function statOf(machine: Machine, entry: Entry, clock: ItemClock | undefined): Stat {
  const type = typeOf(machine, entry);
  const links = hasMetadata(entry) ? (entry.links ?? 1) : 1;
  return {
    id: entry.id,
    type,
    size: type === 'pipe' ? 0 : sizeOf(entry),
    links,
    times: timesOf(entry, clock),
  };
}

export function setTimes(entry: Entry, times: NewTimes, clock: ItemClock | undefined): void {
  if (clock === undefined || !hasMetadata(entry)) return;
  const [before, now] = [timesOf(entry, clock), clock.timestamp()];
  const { accessed = before.accessed, modified = before.modified } = times;
  entry.times = {
    accessed: accessed === 'now' ? now : accessed,
    modified: modified === 'now' ? now : modified,
    changed: now,
  };
}

/** Records a modification. Reads leave no trace, as on a disk mounted with noatime. */
export const touch = (entry: Entry, clock: ItemClock | undefined): void =>
  setTimes(entry, { accessed: undefined, modified: 'now' }, clock);

function sizeOf(entry: Entry): number {
  if (entry.kind === 'symlink') return new TextEncoder().encode(entry.target).length;
  return 'size' in entry ? entry.size : 0;
}

function timesOf(entry: Entry, clock: ItemClock | undefined): FileTimes {
  const origin = clock?.origin ?? 0n;
  return (
    (hasMetadata(entry) ? entry.times : undefined) ?? {
      accessed: origin,
      modified: origin,
      changed: origin,
    }
  );
}
