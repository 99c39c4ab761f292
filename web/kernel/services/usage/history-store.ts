// Persists the anomaly detector's histories across reloads, for the most recently watched jobs and
// apps.
import * as v from 'valibot';
import type { Platform, WriteOp } from '../../../platform/ports.ts';
import { measures } from '../../../protocol/contracts/usage.ts';
import { amount, hashSchema, identityIdSchema } from '../../../protocol/schemas.ts';
import type { SeriesHistory } from './anomalies/anomaly-detector.ts';
import { binMs, binsMax } from './anomalies/binned-history.ts';

const prefix = 'series/';
const subjectsMax = 32;
/** Per job or app. The longest series are retained. */
const seriesMax = 32;

const pointSchema = v.object({ at: amount, value: v.pipe(v.number(), v.finite()) });
const entrySchema = v.object({
  id: hashSchema,
  at: amount,
  histories: v.array(
    v.object({
      donor: identityIdSchema,
      measure: v.picklist(measures),
      bins: v.array(pointSchema),
    }),
  ),
});
type Entry = v.InferOutput<typeof entrySchema>;

const latestIn = (histories: readonly SeriesHistory[]): string =>
  histories.map(({ bins }) => bins.at(-1)?.at).join();

export class AnomalyHistoryStore {
  #opening: Promise<Map<string, Entry>> | undefined;

  constructor(private readonly platform: Pick<Platform, 'clock' | 'storage' | 'report'>) {}

  async load(id: string): Promise<SeriesHistory[]> {
    return (await this.#entries()).get(id)?.histories ?? [];
  }

  /** Writes only when a bin has closed, so it may be called often. */
  async save(id: string, all: readonly SeriesHistory[]): Promise<void> {
    const { clock, storage, report } = this.platform;
    const longest = all
      .filter(({ bins }) => bins.length > 1)
      .toSorted(
        (a, b) =>
          b.bins.length - a.bins.length || (a.donor < b.donor ? -1 : Number(a.donor > b.donor)),
      )
      .slice(0, seriesMax);
    if (longest.length === 0) return;
    const entries = await this.#entries();
    if (latestIn(longest) === latestIn(entries.get(id)?.histories ?? [])) return;
    const entry = {
      id,
      at: clock.wall(),
      histories: longest.map((one) => ({ ...one, bins: [...one.bins] })),
    };
    entries.delete(id);
    entries.set(id, entry);
    const writes: WriteOp[] = [{ table: 'meta', key: prefix + id, value: entry }];
    for (const [other, { at }] of entries) {
      if (entries.size <= subjectsMax && entry.at - at <= binsMax * binMs) break;
      entries.delete(other);
      writes.push({ table: 'meta', key: prefix + other, delete: true });
    }
    const written = await storage.write(writes);
    if (!written.ok)
      report(
        'warning',
        `The history of the fault detector could not be saved: ${written.fault.message}`,
      );
  }

  /** Oldest first. An unreadable history is learned again. */
  #entries(): Promise<Map<string, Entry>> {
    return (this.#opening ??= this.platform.storage.entries('meta', prefix).then((stored) => {
      const entries = (stored.ok ? stored.value : []).flatMap(([, entry]) =>
        v.is(entrySchema, entry) ? [entry] : [],
      );
      return new Map(entries.toSorted((a, b) => a.at - b.at).map((entry) => [entry.id, entry]));
    }));
  }
}
