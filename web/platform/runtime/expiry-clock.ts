// The time by which data expires (rule 12). Deleting cannot be undone, so it is the earlier of the
// machine's time and the site's, and it stands still for a while after that has jumped. An absence
// looks like a jump too, which gives a returning store time to learn of extensions.
import * as v from 'valibot';
import { clockJumpWaitMs, expiryGraceMs } from '../../protocol/limits.ts';
import type { Platform } from '../ports.ts';

const key = 'expiry-clock';
const saveEveryMs = 3_600_000;

const historySchema = v.strictObject({
  last: v.number(),
  /** Those that are not trusted yet, the oldest first. */
  jumps: v.array(v.strictObject({ from: v.number(), to: v.number(), waitedMs: v.number() })),
});
type History = v.InferOutput<typeof historySchema>;

/**
 * A step within the grace period is no jump. Setting the clock back undoes one, and a further jump
 * counts as only one such step of its wait, because that date may be wrong too.
 */
function withReading({ last, jumps }: History, reading: number): History {
  const stepMs = Math.max(0, Math.min(reading - last, expiryGraceMs));
  const earlier = jumps.map(({ from, to, waitedMs }) => ({
    from,
    to: Math.min(to, reading),
    waitedMs: waitedMs + stepMs,
  }));
  return {
    last: reading,
    jumps: [...earlier, { from: last, to: reading, waitedMs: 0 }].filter(
      ({ from, to, waitedMs }) => to - from > expiryGraceMs && waitedMs < clockJumpWaitMs,
    ),
  };
}

export class ExpiryClock {
  #history: History | undefined;
  #saved = -Infinity;
  #loading: Promise<void> | undefined;

  constructor(private readonly platform: Pick<Platform, 'clock' | 'storage'>) {}

  load(): Promise<void> {
    return (this.#loading ??= this.#read().then((history) => void (this.#history = history)));
  }

  /** In ms since 1970; 0 until it is loaded. */
  time(): number {
    if (this.#history === undefined) return 0;
    const reading = this.#reading() ?? this.#history.last;
    if (reading !== this.#history.last) this.#history = withReading(this.#history, reading);
    if (Math.abs(reading - this.#saved) >= saveEveryMs) {
      this.#saved = reading;
      // If this fails, the next start sees a jump, and waits.
      void this.platform.storage.write([{ table: 'meta', key, value: this.#history }]);
    }
    return this.#history.jumps[0]?.from ?? reading;
  }

  /** The time of a store that has seen no jump. Nothing may be deleted by it. */
  timeElsewhere(): number {
    this.time();
    return this.#history?.last ?? 0;
  }

  /** Reads the clock, and returns the latest jump that it is waiting out. Not that of an upgrade. */
  pendingJump(): { from: number; to: number } | undefined {
    this.time();
    const jump = this.#history?.jumps.findLast(({ from }) => from > 0);
    return jump && { from: jump.from, to: jump.to };
  }

  #reading(): number | undefined {
    const { clock } = this.platform;
    return clock.earliestWall ? clock.earliestWall() : clock.wall();
  }

  async #read(): Promise<History> {
    const { storage } = this.platform;
    const stored = await storage.get('meta', key);
    if (stored.ok && v.is(historySchema, stored.value)) return stored.value;
    const contents = await Promise.all([storage.keys('jobs', ''), storage.keys('objects', '')]);
    const isEmpty = contents.every((keys) => keys.ok && keys.value.length === 0);
    // Data from before format 12 has no last reading, so the first one counts as a jump.
    return { last: isEmpty ? (this.#reading() ?? 0) : 0, jumps: [] };
  }
}
