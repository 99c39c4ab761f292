// Migrates what a tab stored in memory into its database, when the database opens late.
import { success, type Outcome } from '../lib/outcome.ts';
import type { Storage, WriteOp } from '../platform/ports.ts';
import { mergedReports, reportsKey } from './services/abuse/report-outbox.ts';
import { consentKey, limitsKey, pauseKey } from '../protocol/donors/choice-keys.ts';
import { mergeChosenLimits } from './services/resources/chosen-limits.ts';
import { mergeReceipts, receiptsKey } from './services/scheduler/donor/receipt-store.ts';

/** Batch sizes: slices are large, all other entries are small. */
const slicesPerWrite = 4;
const entriesPerWrite = 256;
type Merge = (before: unknown, since: unknown) => unknown;
/**
 * How to merge a `meta` entry that exists on both sides. For all other keys the database's value
 * stays.
 */
const mergers: ReadonlyMap<string, Merge> = new Map<string, Merge>([
  // The user's latest choice wins.
  [consentKey, (_, since) => since],
  [pauseKey, (_, since) => since],
  [limitsKey, mergeChosenLimits],
  [receiptsKey, mergeReceipts],
  [reportsKey, mergedReports],
]);

/**
 * Copies `from` into `to`; no kernel may run meanwhile. Most keys are content hashes, so an
 * existing entry is identical. Queue records are skipped: they were held under a store id that no
 * longer exists. Call it only once, because counters are added up. Faults: 'storage'.
 */
export async function migrateStorage(from: Storage, to: Storage): Promise<Outcome<void>> {
  // Slices go before the entries that mark them as complete.
  for (const table of ['slices', 'objects', 'jobs', 'events', 'meta'] as const) {
    const [entries, storedKeys] = await Promise.all([from.entries(table, ''), to.keys(table, '')]);
    if (!entries.ok) return entries;
    if (!storedKeys.ok) return storedKeys;
    const existing = new Set(storedKeys.value);
    const ops: WriteOp[] = [];
    for (const [key, value] of entries.value) {
      const merge = mergers.get(key);
      if (!existing.has(key)) ops.push({ table, key, value });
      else if (table === 'meta' && merge !== undefined) {
        const before = await to.get(table, key);
        if (!before.ok) return before;
        ops.push({ table, key, value: merge(before.value, value) });
      }
    }
    const perWrite = table === 'slices' ? slicesPerWrite : entriesPerWrite;
    for (let at = 0; at < ops.length; at += perWrite) {
      const written = await to.write(ops.slice(at, at + perWrite));
      if (!written.ok) return written;
    }
  }
  return success(undefined);
}
