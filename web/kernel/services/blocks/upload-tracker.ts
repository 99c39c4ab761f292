// Tracks this tab's uploads: the puts that are open across requests, and the follow-up once an
// object has been placed.
import { FaultError } from '../../../lib/outcome.ts';
import type { Platform } from '../../../platform/ports.ts';
import type { TrackerAnnouncer } from './tracker/tracker-announcer.ts';
import type { HoldingsSync } from './holdings/holdings-sync.ts';
import type { PlacedObject, SlicePlacer, PutSettings } from './write/slice-placer.ts';
import { ObjectUpload } from './write/object-upload.ts';
import { SliceRefCounts } from './write/slice-ref-counts.ts';
import type { RepairScheduler } from './repair/repair-scheduler.ts';
import type { SliceStore } from './store/slice-store.ts';

const openPutsMax = 64;
/** An open put that is idle for this long is aborted. */
const putIdleMs = 600_000;

export function createUploads(
  platform: Platform,
  store: SliceStore,
  placer: SlicePlacer,
  holdings: HoldingsSync,
  repair: RepairScheduler,
  announcer: TrackerAnnouncer,
) {
  const { clock } = platform;
  const puts = new Map<number, ObjectUpload>();
  const refCounts = new SliceRefCounts((hashes) => store.dropUnreferenced(hashes));
  store.isInUse = refCounts.has;
  let nextHandle = 1;

  /** A put that completes within one request, and so needs no handle. */
  const create = (settings: PutSettings) =>
    new ObjectUpload(placer, store, platform.coder, refCounts, settings, clock.now());

  /** Returns the handle of a new put. @throws FaultError 'overloaded' */
  const open = (settings: PutSettings): number => {
    if (puts.size >= openPutsMax)
      throw new FaultError('overloaded', 'Too many objects are being stored at once.');
    puts.set(nextHandle, create(settings));
    return nextHandle++;
  };

  /** Also resets the put's idle timeout. @throws FaultError 'not-found' */
  const get = (handle: number): ObjectUpload => {
    const put = puts.get(handle);
    if (put === undefined) throw new FaultError('not-found', 'The upload has already ended.');
    put.touchedAt = clock.now();
    return put;
  };

  const close = (handle: number) => void puts.delete(handle);

  const abort = (handle: number) => {
    const put = puts.get(handle);
    puts.delete(handle);
    void put?.abort();
  };

  const abortIdle = () => {
    for (const [handle, put] of puts) if (clock.now() - put.touchedAt > putIdleMs) abort(handle);
  };

  /**
   * Counts the slots as held before their holders announce them. Too few copies are not an error:
   * repair adds more.
   */
  const onPlaced = ({ id, size, k, acknowledged, copies, short }: PlacedObject) => {
    for (const { to, index } of acknowledged) holdings.assume(to.peer, { object: id, k, index });
    repair.onUploaded(id, short);
    announcer.onUploaded(id);
    return { id, size, copies };
  };

  return {
    create,
    open,
    get,
    close,
    abort,
    abortIdle,
    onPlaced,
    clear: () => puts.clear(),
  };
}
