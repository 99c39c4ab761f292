// The documented limits of a job agree with the code, and with each other.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import * as limits from './limits.ts';
import { exportedSpansMax } from './protocol/contracts/ledger-shards.ts';
import { smallestShard } from './services/shards/planner.ts';

test.each([
  ['items', limits.jobItemsMax],
  ['events in one ledger', limits.eventsPerJobMax],
  ['page loads that write to one ledger', limits.actorsPerJobMax],
  ['events before a job is sharded in any case', limits.directEventsMax],
  ['objects in one browser or store', limits.manifestsMax],
])('the manual states the limit of %s', (name, value) => {
  const rows = readFileSync(
    new URL('../../docs/large-jobs.md', import.meta.url),
    'utf8',
  ).replaceAll(/ +/g, ' ');
  expect(rows).toContain(`| ${name} | ${value.toLocaleString('en').replaceAll(',', ' ')} |`);
});

test('the largest job fits its ledgers even if every shard is as small as allowed', () => {
  // A lease, a revocation, and two deliveries with their acceptances.
  const eventsPerShard = 6;
  let eventsLeft = limits.eventsPerJobMax - limits.directEventsMax - limits.settingsPerJobMax;
  let largest = 0;
  let shards = 0;
  for (
    let undecidedItems = limits.jobItemsMax;
    undecidedItems > 0;
    eventsLeft -= eventsPerShard, shards++
  ) {
    const items = smallestShard({ undecidedItems, eventsLeft });
    largest = Math.max(largest, items);
    undecidedItems -= items;
  }
  expect(eventsLeft).toBeGreaterThan(0);
  expect(shards + limits.directEventsMax).toBeLessThan(limits.manifestsMax);
  // With one item a part, and a seal and a result from each voter.
  expect(largest * 2 * limits.redundancyMax).toBeLessThan(limits.eventsPerIdentityMax);
  expect(exportedSpansMax * limits.redundancyMax).toBeLessThan(limits.bundleObjectsMax);
});
