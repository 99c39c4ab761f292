import type { ObjectId } from '../../../lib/ids.ts';
import type { Bus } from '../../../platform/service.ts';
import {
  fetchObjectManifest,
  fetchSegment,
  objectIdOf,
  putSegments,
  type PutSource,
} from './put-get-objects.ts';

export interface Adopter {
  readonly bus: Bus;
  readonly expires: number;
  readonly signal: AbortSignal | undefined;
  readonly put?: PutSource;
  /** Keeps a file for as long as the job. */
  readonly hold?: (file: ObjectId) => Promise<void>;
}

/**
 * Returns the stored object that a new job or app can rely on. A file is used as it is. Another job's
 * object is copied, because it would be released with that job.
 * @throws LullError
 */
export async function adoptObject(
  { bus, expires, signal, put, hold }: Adopter,
  ref: unknown,
): Promise<{ object: ObjectId; size: number }> {
  const object = objectIdOf(ref);
  const { job, name, type, size, segments } = await fetchObjectManifest(bus, object);
  if (job === undefined) {
    await hold?.(object);
    return { object, size };
  }
  async function* source(): AsyncGenerator<Uint8Array> {
    for (const index of segments.keys()) yield await fetchSegment(bus, object, index);
  }
  const settings = { name, type, expires, signal, mayBeKnown: true };
  return put?.(source, settings) ?? putSegments(bus, source(), settings);
}
