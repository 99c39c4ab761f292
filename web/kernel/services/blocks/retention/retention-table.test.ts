import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { IdentityId } from '../../../../lib/ids.ts';
import {
  retentionStates,
  type RetentionRecord,
} from '../../../../protocol/objects/retention-record.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { RetentionTable, type RetentionEntry, type TableLimits } from './retention-table.ts';

const entryOf = (
  owner: string,
  subject: string,
  at: number,
  state: RetentionRecord['state'],
): RetentionEntry => ({
  record: { owner: owner as IdentityId, subject, at, state, expires: 0 },
  signed: {
    bytes: new Uint8Array(),
    signature: seededRandom(`${owner}${subject}${at}${state}`).bytes(64),
  },
});

function tableOf(entries: readonly RetentionEntry[], limits?: TableLimits) {
  const table = new RetentionTable(limits);
  for (const entry of entries) if (table.isNews(entry)) table.add(entry);
  return table;
}

test('the order of arrival does not matter, and a deletion is final', () => {
  const letter = fc.constantFrom('a', 'b');
  const entry = fc
    .tuple(letter, letter, fc.nat(3), fc.constantFrom(...retentionStates))
    .map((all) => entryOf(...all));
  fc.assert(
    fc.property(fc.array(entry), (entries) => {
      const table = tableOf(entries);
      expect(tableOf(entries.toReversed()).digests).toEqual(table.digests);
      for (const { record } of entries.filter((each) => each.record.state === 'deleted'))
        expect(table.get(`${record.owner} ${record.subject}`)?.state).toBe('deleted');
    }),
  );
});

test("a flood displaces neither its owner's deletions nor other owners' releases", () => {
  const flood = (owner: string) =>
    Array.from({ length: 20 }, (_, n) => entryOf(owner, `${n}`, 1 + n, 'kept'));
  const old = [entryOf('a', 'old', 0, 'deleted'), entryOf('c', 'old', 0, 'kept')];
  const table = tableOf([...old, ...flood('a'), ...flood('b')], {
    keptMax: 3,
    finalMax: 3,
    allMax: 6,
  });
  expect(
    table
      .entries()
      .map(({ record }) => record.owner + record.subject)
      .toSorted(),
  ).toEqual(['a18', 'a19', 'aold', 'b18', 'b19', 'cold']);
});

test('a flood of identities does not displace the extension of stored data', () => {
  const { record, signed } = entryOf('a', 'old', 0, 'kept');
  const limits = { keptMax: 3, finalMax: 3, allMax: 3 };
  const table = tableOf([{ record: { ...record, extendedTo: 1 }, signed }], limits);
  table.isStoredHere = ({ owner }) => owner === 'a';
  for (let n = 0; n < 10; n++) table.add(entryOf(`${n}`, 'new', 1, 'kept'));
  expect([table.size, table.get('a old')?.extendedTo]).toEqual([3, 1]);
});
