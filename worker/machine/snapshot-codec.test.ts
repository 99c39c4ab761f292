import fc from 'fast-check';
import { expect, test } from 'vitest';
import { mergeSnapshots } from '../../web/protocol/checkpoints/merge-snapshots.ts';
import { encodeHead, snapshotVersion } from '../../web/protocol/checkpoints/snapshot-format.ts';
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import { canonicalBytes } from './canonical-state-bytes.ts';
import { addEntry, makeMachine, newFile } from './machine-state.ts';
import {
  restoreSnapshot,
  SnapshotLoader,
  Snapshots,
  type RestoredSnapshot,
} from './snapshot-codec.ts';

const fileBytes = 20_003;
const merge = (chain: readonly Uint8Array[], from: number) =>
  mergeSnapshots(chain, from, async () => undefined);
const stateOf = ({ machine }: Pick<RestoredSnapshot, 'machine'>) =>
  Buffer.from(canonicalBytes(machine, new Map(), null)).toString('hex');

function machineWithFile() {
  const machine = makeMachine({ outputMax: 1_000, filesMax: 2 ** 22, sideBySide: true });
  const file = newFile(machine, new Uint8Array(fileBytes).fill(1));
  addEntry(machine, '/numbers', file);
  const snapshots = new Snapshots();
  const take = (incrementBytesMax?: number) => {
    const { parts, follows } = snapshots.take(machine, new Map(), null, incrementBytesMax);
    return { chunk: concatBytes([...parts]), follows };
  };
  return { machine, file, take };
}

test('a file that changes, shrinks and grows is restored, however its chain is merged', async () => {
  const offset = fc.nat(fileBytes);
  const edit = fc.record({
    size: offset,
    writes: fc.array(offset, { maxLength: 3 }),
    action: fc.constantFrom('none', 'none', 'preload', 'save in full', 0, 1),
  });
  const property = fc.asyncProperty(fc.array(edit, { maxLength: 12 }), async (edits) => {
    const { machine, file, take } = machineWithFile();
    const loader = new SnapshotLoader();
    let chain: Uint8Array[] = [take().chunk];
    for (const { size, writes, action } of edits) {
      for (const at of writes) file.bytes.fill(at, at, at + 9);
      file.bytes.fill(0, (file.size = size));
      const { chunk, follows } = take(action === 'save in full' ? 0 : Infinity);
      chain = [...(follows ? chain : []), chunk];
      if (action === 'preload') loader.load(chain);
      if (typeof action === 'number')
        chain = [...chain.slice(0, action), (await merge(chain, action))!];
      expect(stateOf(restoreSnapshot(chain))).toBe(stateOf({ machine }));
    }
    expect(stateOf(loader.restore(chain))).toBe(stateOf({ machine }));
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});

test('a full snapshot is taken instead of an increment that is too large', () => {
  const { file, take } = machineWithFile();
  take();
  file.bytes[0] = 2;
  expect(take(10_000).follows).toBe(true);
  file.bytes.fill(3);
  expect(take(10_000).follows).toBe(false);
});

test('increments of the same pages merge into one of the same size', async () => {
  const { file, take } = machineWithFile();
  const chain = [2, 3, 4, 5].map((value) => {
    file.bytes[0] = value;
    return take().chunk;
  });
  expect(await merge(chain, 1)).toHaveLength(chain[1]!.length);
});

const forged = (size: number, pages: number[], follows = false) =>
  encodeHead({
    version: snapshotVersion,
    follows,
    spaces: [{ id: 1, size, pages: Uint32Array.from(pages) }],
  });

test.each([
  ['no header', Uint8Array.of(1)],
  ['no full state', forged(0, [], true)],
  ['missing pages', forged(2 ** 40, [0, 1])],
  ['a page beyond its space', forged(4_096, [0, 2])],
])('a chain with %s is not merged', async (_, snapshot) => {
  expect(await merge([snapshot], 0)).toBeUndefined();
});
