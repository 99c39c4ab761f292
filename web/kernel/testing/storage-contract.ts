// The contract suite of the `Storage` port.
import { isHex32 } from '../../lib/ids.ts';
import type { Outcome } from '../../lib/outcome.ts';
import type { Storage } from '../../platform/ports.ts';
import { assertEqual, assertTrue, type SuiteApi } from './contract-suite.ts';

export interface StorageUnderTest {
  readonly storage: Storage;
  /** Reopens the database after `storage.close()`. Absent if the storage is not durable. */
  readonly reopen?: () => Promise<Storage>;
  dispose(): Promise<void>;
}

const value = <T>(outcome: Outcome<T>): T => {
  if (outcome.ok) return outcome.value;
  throw new Error(`a fault: ${outcome.fault.code}: ${outcome.fault.message}`);
};
const code = (outcome: Outcome<unknown>) => (outcome.ok ? 'ok' : outcome.fault.code);
const bytes = (length: number, fill: number) => new Uint8Array(length).fill(fill);

export function storageContract({ test }: SuiteApi, make: () => Promise<StorageUnderTest>): void {
  const storageTest = (name: string, run: (fixture: StorageUnderTest) => Promise<void>) =>
    test(`storage: ${name}`, async () => {
      const fixture = await make();
      try {
        await run(fixture);
      } finally {
        await fixture.dispose();
      }
    });

  storageTest(
    'a missing key reads as undefined, and an empty table as empty',
    async ({ storage }) => {
      assertEqual(value(await storage.get('meta', 'nothing')), undefined, 'get');
      assertEqual(value(await storage.entries('jobs', '')), [], 'entries');
      assertEqual(value(await storage.keys('jobs', '')), [], 'keys');
    },
  );

  storageTest('every kind of value that the kernel stores round-trips', async ({ storage }) => {
    const kinds: Record<string, unknown> = {
      bytes: bytes(300, 7),
      empty: new Uint8Array(0),
      text: 'hällo \u{1F409}',
      number: -1.5,
      no: false,
      nothing: null,
      record: { fence: 3, holders: ['a', 'b'], until: null, deep: { bytes: bytes(3, 9) } },
      list: [1, [2, 'three']],
    };
    value(
      await storage.write(
        Object.entries(kinds).map(([key, kind]) => ({
          table: 'objects' as const,
          key,
          value: kind,
        })),
      ),
    );
    for (const [key, kind] of Object.entries(kinds))
      assertEqual(value(await storage.get('objects', key)), kind, key);
  });

  storageTest(
    'entries and keys return exactly the prefix matches, in key order',
    async ({ storage }) => {
      const keys = ['b/2', 'a/1', 'b/10', 'b', 'b/1', 'ba', 'c/1', 'b/\uffff', 'b/\uffffx', 'b0'];
      value(
        await storage.write(keys.map((key, i) => ({ table: 'slices' as const, key, value: i }))),
      );
      value(await storage.write([{ table: 'events', key: 'b/1', value: 'of another table' }]));
      assertEqual(
        value(await storage.keys('slices', 'b/')),
        ['b/1', 'b/10', 'b/2', 'b/\uffff', 'b/\uffffx'],
        'keys',
      );
      assertEqual(
        value(await storage.entries('slices', 'b/1')),
        [
          ['b/1', 4],
          ['b/10', 2],
        ],
        'entries',
      );
      assertEqual(
        value(await storage.keys('slices', 'b/\uffff')),
        ['b/\uffff', 'b/\uffffx'],
        'a prefix that ends in the last code unit',
      );
      assertEqual(value(await storage.keys('slices', '')), keys.toSorted(), 'all');
      assertEqual(value(await storage.keys('slices', 'zz')), [], 'none');
    },
  );

  storageTest('a write applies its operations in order, including deletes', async ({ storage }) => {
    value(
      await storage.write([
        { table: 'locks', key: 'kept', value: 1 },
        { table: 'locks', key: 'gone', value: 1 },
      ]),
    );
    value(
      await storage.write([
        { table: 'locks', key: 'kept', value: 2 },
        { table: 'locks', key: 'kept', value: 3 },
        { table: 'locks', key: 'gone', delete: true },
        { table: 'locks', key: 'never there', delete: true },
        { table: 'records', key: 'with it', value: 'x' },
      ]),
    );
    assertEqual(value(await storage.entries('locks', '')), [['kept', 3]], 'locks');
    assertEqual(value(await storage.get('records', 'with it')), 'x', 'the other table');
    value(await storage.write([]));
  });

  storageTest('concurrent writes are all applied, in call order', async ({ storage }) => {
    const outcomes = await Promise.all(
      Array.from({ length: 30 }, (_, i) =>
        storage.write([
          { table: 'meta', key: 'last', value: i },
          { table: 'events', key: `${100 + i}`, value: i },
        ]),
      ),
    );
    assertEqual(
      outcomes.map(code),
      outcomes.map(() => 'ok'),
      'outcomes',
    );
    assertEqual(value(await storage.get('meta', 'last')), 29, 'the last one');
    assertEqual(value(await storage.keys('events', '')).length, 30, 'all of them');
  });

  storageTest(
    'a megabyte in sixteen values is one write, and reads back byte for byte',
    async ({ storage }) => {
      const parts = Array.from({ length: 16 }, (_, i) => bytes(64 * 1024, i + 1));
      value(
        await storage.write(
          parts.map((part, i) => ({
            table: 'slices' as const,
            key: `object/${i + 10}`,
            value: part,
          })),
        ),
      );
      assertEqual(
        value(await storage.entries('slices', 'object/')).map(([, part]) => part),
        parts,
        'values',
      );
    },
  );

  storageTest(
    'after close every call is a storage fault, and closing again does nothing',
    async ({ storage }) => {
      storage.close();
      storage.close();
      const outcomes = await Promise.all([
        storage.get('meta', 'a'),
        storage.entries('meta', ''),
        storage.keys('meta', ''),
        storage.write([{ table: 'meta', key: 'a', value: 1 }]),
      ]);
      assertEqual(outcomes.map(code), ['storage', 'storage', 'storage', 'storage'], 'outcomes');
    },
  );

  storageTest('data and store id survive reopening the database', async ({ storage, reopen }) => {
    assertTrue(isHex32(storage.store), 'the store has an id');
    assertEqual(storage.durable, reopen !== undefined, 'durable');
    if (reopen === undefined) return;
    value(await storage.write([{ table: 'jobs', key: 'j', value: bytes(10, 1) }]));
    storage.close();
    const again = await reopen();
    assertEqual(again.store, storage.store, 'store id');
    assertEqual(value(await again.get('jobs', 'j')), bytes(10, 1), 'value');
  });

  storageTest(
    'the estimate is two finite numbers, whatever the host reports',
    async ({ storage }) => {
      const { usedBytes, quotaBytes } = await storage.estimate();
      assertTrue(
        Number.isFinite(usedBytes) &&
          Number.isFinite(quotaBytes) &&
          usedBytes >= 0 &&
          quotaBytes >= 0,
        `estimate says ${usedBytes} of ${quotaBytes}`,
      );
    },
  );
}
