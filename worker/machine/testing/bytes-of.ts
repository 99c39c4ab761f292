// For comparing two machines: equal states have equal bytes.
import { concatBytes } from '../../../web/kernel/lib/bytes/bytes.ts';
import type { Machine } from '../machine-state.ts';
import { Snapshots } from '../snapshot-codec.ts';

export const bytesOf = (machine: Machine, memories: ReadonlyMap<number, Uint8Array>): Uint8Array =>
  concatBytes(new Snapshots().take(machine, memories, null).parts as Uint8Array[]);
