// The documented limits of a job agree with the code, and with each other.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { itemMiBMaxOf } from './jobs/item-size.ts';
import * as limits from './limits.ts';
import { exportedSpansMax } from './contracts/ledger-shards.ts';
import { smallestShard } from '../kernel/services/shards/planner.ts';
import { slicesMax } from '../kernel/services/blocks/store/slice-store.ts';

const read = (path: string) => readFileSync(new URL(path, import.meta.url), 'utf8');
const units: Record<string, number> = {
  '': 1,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  h: 3_600_000,
};

test("the manual's table of limits agrees with the code", () => {
  const rows = read('../../docs/reference/limits.md').matchAll(
    /^\| (.+?) +\| +(\d[\d ]*)(\w*) \|/gm,
  );
  const documented = [...rows].map(([, subject, digits, unit]) => [
    subject,
    Number(digits!.replaceAll(' ', '')) * units[unit!]!,
  ]);
  expect(Object.fromEntries(documented)).toEqual({
    'items of a job': limits.jobItemsMax,
    'an item, or its result': itemMiBMaxOf({}) * 2 ** 20,
    'the same, with more memory': limits.itemMiBRange[1] * 2 ** 20,
    'a line or chunk': limits.segmentBytesMax,
    "a function's checkpoint": limits.checkpointValueBytesMax,
    'a [pause](long-items.md#pausing) of an item': limits.pausedRunMsMax,
    code: limits.codeBytesMax,
    '`args`': limits.argsBytesMax,
    'shared files': limits.sharedFilesMax,
    'objects that hold shared files': limits.sharedObjectsMax,
    'appends to one job': limits.appendsPerJobMax,
    "an error's fields and causes": limits.errorFieldsBytesMax,
    'an object': limits.objectSegmentsMax * limits.segmentBytes,
    'unfinished jobs of one identity': limits.jobsInFlightPerIdentityMax,
    'jobs of one identity': limits.jobsPerIdentityMax,
    'events in one ledger': limits.eventsPerJobMax,
    'page loads that write to one ledger': limits.actorsPerJobMax,
    'events before a job is sharded in any case': limits.directEventsMax,
    'objects in one browser or store': limits.manifestsMax,
    'slices in one browser or store': slicesMax,
    'jobs in one browser or store': limits.jobsMax,
    'ledgers in one browser or store': limits.ledgerBytesMax,
  });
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
