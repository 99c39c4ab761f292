// Serialises a machine for comparison: equal states have equal bytes, however often each was saved
// and restored.
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import type { Machine } from './machine-state.ts';
import { Snapshots } from './snapshot-codec.ts';

export function canonicalBytes(
  machine: Machine,
  memories: ReadonlyMap<number, Uint8Array>,
  extra: unknown,
): Uint8Array {
  const threads = new Map([...machine.threads].map(([id, thread]) => [id, sorted(thread)]));
  const ordered = sorted({ ...machine, threads, processes: machine.processes.map(sorted) });
  return concatBytes(
    new Snapshots().take(ordered, new Map([...memories].toSorted(([a], [b]) => a - b)), extra)
      .parts,
  );
}

/** A field that is undefined is not saved, so it comes last once it is set again. */
const sorted = <T extends object>(fields: T): T =>
  Object.fromEntries(Object.entries(fields).toSorted(([a], [b]) => (a < b ? -1 : 1))) as T;
