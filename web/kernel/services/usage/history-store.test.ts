import { expect, test } from 'vitest';
import { identityId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { TestGroup } from '../../testing/test-group.ts';
import { AnomalyHistoryStore } from './history-store.ts';

test('persists the histories of the 32 most recently watched jobs and apps', async () => {
  const group = new TestGroup({ seed: 'histories', script: () => 'hang' });
  const { clock } = group;
  const { storage } = await group.start('tab');
  const open = () =>
    new AnomalyHistoryStore({ clock, storage, report: (_, message) => expect.fail(message) });
  const histories = [
    {
      donor: identityId('a'.repeat(64)),
      measure: 'time' as const,
      bins: [
        { at: 1, value: -2 },
        { at: 2e6, value: 3 },
      ],
    },
  ];
  const ids = Array.from({ length: 33 }, (_, i) => String(i).padStart(64, '0'));
  const store = open();
  for (const id of ids) await clock.finish(store.save(id, histories));
  unwrap(await clock.finish(storage.write([{ table: 'meta', key: 'series/garbled', value: 7 }])));
  const reloaded = open();
  expect(await clock.finish(Promise.all([reloaded.load(ids[0]!), reloaded.load(ids[1]!)]))).toEqual(
    [[], histories],
  );
});
