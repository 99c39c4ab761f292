// Measures how safely a job's results are stored, from the health of the objects that hold them.
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import { jobId, type ObjectId } from '../../lib/ids.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import type { Bus } from '../../platform/service.ts';
import { count, plural } from '../../data/text/format.ts';
import { unwrap } from '../../lib/outcome.ts';
import type { SliceHealth } from './object-source.ts';

export interface ObjectHealth extends SliceHealth {
  readonly lossEstimate: number;
  readonly repairing: boolean;
  /** This tab can read it without its holders. Checked only if too few of them are online. */
  readonly isCompleteHere?: boolean;
}

export interface ResultHealth {
  /** Objects that hold results. */
  readonly objects: number;
  /** How many objects were checked: all, or an even sample if there are many. */
  readonly checked: number;
  /** Checked objects with too few slices online or in this tab to be read. */
  readonly unreadable: number;
  /** Checked objects with some slices offline. */
  readonly short: number;
  /** The object with the fewest spare slices; null if there are no objects. */
  readonly weakest: ObjectHealth | null;
}

export interface ResultHealthSource {
  /** Rejects with a user-facing message. */
  of(job: string): Promise<ResultHealth>;
}

const spansPerRequest = 1_000;
/**
 * Looking up an object without a local manifest queries the network, so only a sample is checked.
 */
export const sampledObjectsMax = 128;
const lookupConcurrency = 8;
/**
 * Retrying a missing object queries every peer, so each poll retries only a few. The rest count as
 * gone.
 */
const retriesPerPollMax = 4;
const missingMax = 4 * sampledObjectsMax;
const yieldToEventLoop = () => new Promise<void>((resolve) => setTimeout(resolve));

/** The health of an object whose manifest no online peer has. */
const gone: ObjectHealth = {
  k: 1,
  n: 1,
  held: 0,
  online: 0,
  lossEstimate: 1,
  repairing: false,
};

/**
 * `bus` returns the current kernel's bus, which changes when this tab takes over the profile's
 * store.
 */
export function resultHealthSource(bus: () => Bus): ResultHealthSource {
  const resultsOf = async (text: string): Promise<ObjectId[]> => {
    const job = jobId(text);
    const results = new Set<ObjectId>();
    for (let from = 0; ;) {
      const reply = await bus().ask(ledgerContract.listDecided, {
        job,
        from,
        max: spansPerRequest,
        view: 'root',
      });
      const { spans } = unwrap(reply).body;
      for (const { result } of spans) results.add(result);
      const end = spans.at(-1)?.range[1];
      if (spans.length < spansPerRequest || end === undefined) return [...results];
      from = end;
      // Let the page render between requests.
      await yieldToEventLoop();
    }
  };
  /** Objects whose manifest was not found, least recently requested first. */
  const missing = new Set<ObjectId>();
  const lookUp = async (id: ObjectId, retries: ReadonlySet<ObjectId>): Promise<ObjectHealth> => {
    if (missing.has(id) && !retries.has(id)) return gone;
    const held = await bus().ask(
      blocksContract.getHealth,
      { id, remote: true },
      { timeoutMs: 8_000 },
    );
    missing.delete(id);
    if (held.ok) {
      const health = held.value.body;
      if (health.online >= health.k) return health;
      const here = await bus().ask(blocksContract.countMissingBytes, { object: id });
      return { ...health, isCompleteHere: here.ok && here.value.body.missingBytes === 0 };
    }
    missing.add(id);
    evictOldest(missing, missingMax);
    return gone;
  };
  return {
    async of(job) {
      const results = await resultsOf(job);
      const chosen = sampleEvenly(results, sampledObjectsMax);
      const sampled = new Set(chosen);
      const retries = new Set(
        [...missing].filter((id) => sampled.has(id)).slice(0, retriesPerPollMax),
      );
      const health: ObjectHealth[] = [];
      for (let at = 0; at < chosen.length; at += lookupConcurrency)
        health.push(
          ...(await Promise.all(
            chosen.slice(at, at + lookupConcurrency).map((id) => lookUp(id, retries)),
          )),
        );
      return resultHealthOf(results.length, health);
    },
  };
}

/**
 * Up to `max` evenly spaced elements. Deterministic, so that the summary is stable between polls.
 */
export function sampleEvenly<T>(all: readonly T[], max: number): readonly T[] {
  return all.length <= max
    ? all
    : Array.from({ length: max }, (_, i) => all[Math.floor((i * all.length) / max)]!);
}

export function resultHealthOf(objects: number, health: readonly ObjectHealth[]): ResultHealth {
  const spare = ({ k, online }: SliceHealth) => online - k;
  const isUnreadable = (each: ObjectHealth) => spare(each) < 0 && !each.isCompleteHere;
  const weakest =
    health.toSorted(
      (a, b) =>
        Number(isUnreadable(b)) - Number(isUnreadable(a)) ||
        spare(a) - spare(b) ||
        b.lossEstimate - a.lossEstimate,
    )[0] ?? null;
  return {
    objects,
    checked: health.length,
    unreadable: health.filter(isUnreadable).length,
    short: health.filter(({ n, online }) => online < n).length,
    weakest,
  };
}

/** Summarises all objects in a sentence. The weakest object is described separately. */
export function formatResultHealth({
  objects,
  checked,
  unreadable,
  short,
  weakest,
}: ResultHealth): string {
  const all = `${plural(objects, 'object')} ${objects === 1 ? 'holds' : 'hold'} the results`;
  const among = checked < objects ? ` of the ${count(checked)} checked` : '';
  if (unreadable > 0)
    return `${all}; ${count(unreadable)}${among} cannot be read until more holders come back online.`;
  if (short > 0) {
    const waiting = short === 1 ? '1 needs more holders' : `${count(short)} need more holders`;
    return `${all}, and all${among} can be read; ${waiting}.`;
  }
  // With a single holder, an object can have all possible slices and still none to spare.
  return `${all}, and all${among} ${weakest !== null && weakest.online <= weakest.k ? 'can be read' : 'are fully replicated'}.`;
}
