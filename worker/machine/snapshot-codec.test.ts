import { expect, test } from 'vitest';
import { concatBytes } from '../../web/kernel/lib/bytes/bytes.ts';
import { checkpointChainMax } from '../../web/kernel/limits.ts';
import { addEntry, makeMachine, newFile } from './machine-state.ts';
import { restoreSnapshot, Snapshots } from './snapshot-codec.ts';

test('a chain of increments never exceeds the limit, and always restores correctly', () => {
  const machine = makeMachine({ outputMax: 1_000, filesMax: 2 ** 22, sideBySide: true });
  const file = newFile(machine, new Uint8Array(2_000_003));
  addEntry(machine, '/numbers', file);
  const snapshots = new Snapshots();
  let chunks: Uint8Array[] = [];
  for (let n = 1; n <= 2 * checkpointChainMax; n++) {
    // The first pages stay zero, and the last one is partial.
    for (let at = 20_000 + n; at < file.size; at += n === 1 ? 3_001 : 900_001) file.bytes[at] = n;
    file.bytes[file.size - 1] = n;
    const { parts, follows } = snapshots.take(machine, new Map(), null);
    chunks = [...(follows ? chunks : []), concatBytes(parts as Uint8Array[])];
    expect(chunks.length).toBeLessThanOrEqual(checkpointChainMax);
    if (n % 16 !== 0) continue;
    const entry = restoreSnapshot(chunks).machine.root.entries.get('numbers');
    expect(entry?.kind === 'file' && Buffer.compare(entry.bytes, file.bytes)).toBe(0);
  }
});
