// Detects other programs that compete for the processor, and feeds yielding.ts. It uses three signals: the probes in our workers, a scout (a briefly busy thread) when those are missing because no worker runs or items are long, and the lag of the page's timers.
import type { Cancel, Clock, Machine } from '../../platform.ts';
import type { ProbeReading } from '../../protocol/sandbox.ts';
import { isOthersPressure } from './constraints.ts';
import { crowded, lagged, probed, scouted, takenByOthers, unhindered, type Room, type Yielding } from './yielding.ts';

export const tickMs = 250;
/** How often a scout checks for free capacity. Below: how often one runs beside workers whose probes are silent or may be wrong. */
const roomEveryMs = 1_000;
/** With more cores, one more thread reveals less, so the scout has to run longer. */
export const roomScoutMs = (cores: number) => Math.min(100, Math.max(30, 15 * cores));
const silentEveryMs = 500;
const witnessEveryMs = 3_000;
/**
 * How often a scout runs when there are fewer workers than cores. Some systems share the processor by program and not by thread (Linux:
 * autogroups, control groups). They may leave our worker a core of its own and crowd everything else onto the others: then the worker loses
 * nothing, and the other program half.
 */
const sparedEveryMs = 750;
const witnessScoutMs = 10;
/** On Linux a thread that has slept is served first for some 10 ms, and for longer if it is its program's only one on that core. Measured beside two other busy threads: half of all 10 ms scouts lose nothing, a third at 20 ms, one in ten at 30 ms. */
const sparedScoutMs = 30;
/** How long after the first worker began the page is busy starting it, so that its own bursts look like another program. */
const startingMs = 1_000;
/** When a scout has lost time, up to this many longer ones follow immediately. A burst of our own page affects one of them; another program affects all. */
const doubtsMax = 4;
/** How many of them must lose as much as another program would take. A single one may only have met a burst of the page. */
const tellingMin = 2;
/** Short enough to hit the next tick, even if this one was late. */
const atOnceMs = tickMs / 2;
const blindEveryMs = 20_000;
const silentAfterMs = 1_500;
/** Older measurements are discarded. */
const staleMs = 30_000;

/**
 * The share of time that a scout loses if all cores are busy beside it: because others want what our workers leave, or because one more
 * program fills it. If it loses less, no other program is in our way: systems sometimes wake our own workers on the scout's core while
 * another core is idle.
 */
const ofFull = ({ cores, running }: Room) => 1 - cores / (Math.max(cores, running + 1) + 1);

interface Look {
  /** Whether it checks for capacity for one more worker, rather than for other programs beside the workers. */
  readonly forCapacity: boolean;
  /** The whole processor is busy, and not with our workers. */
  readonly pressed: boolean;
  /** Long enough to be conclusive. A shorter scout only triggers follow-ups. */
  readonly counts: boolean;
  readonly ms: number;
}

export interface ForeignLoadNeeds {
  readonly clock: Clock;
  readonly machine: Machine;
  room(): Room;
  /** `window` or `taken` has changed. */
  changed(): void;
}

export class ForeignLoad {
  #state: Yielding = unhindered;
  #active = false;
  #tick: Cancel | undefined;
  #scouting = false;
  #scoutedAt = -Infinity;
  #doubts = 0;
  /** How many scouts since the first loss have lost as much as another program would take. */
  #telling = 0;
  #probedAt = -Infinity;
  #leftAt = -Infinity;
  /** When the first of the running workers began; undefined while none runs. */
  #workingSince: number | undefined;
  #told: number | null = null;

  constructor(private readonly needs: ForeignLoadNeeds) {}

  get window(): number {
    return this.#state.window;
  }
  get why(): Yielding['why'] {
    return this.#state.why;
  }

  /** Rounded to tenths; null while nothing is measured. */
  get taken(): number | null {
    const { ranMs, lostMs, evidenceAtMs } = this.#state;
    const { cores, running } = this.needs.room();
    if (ranMs === 0 || this.needs.clock.now() - evidenceAtMs > 2 * silentAfterMs) return null;
    return Math.round(10 * takenByOthers(ranMs, lostMs, running, cores)) / 10;
  }

  /** Call with true while work runs, or would run if other programs left capacity. */
  active(on: boolean): void {
    if (on === this.#active) return;
    this.#active = on;
    const now = this.needs.clock.now();
    if (on) {
      if (now - this.#leftAt > staleMs) this.#state = unhindered;
      this.#probedAt = now;
      this.#next();
      return;
    }
    this.#leftAt = now;
    this.#tick?.();
    this.#tick = undefined;
  }

  /** The donor has chosen not to yield, so all throttling is lifted. */
  reset(): void {
    this.#state = unhindered;
  }

  /** A worker has sent a probe. */
  probe(reading: ProbeReading): void {
    if (!this.#active) return;
    const atMs = this.needs.clock.now();
    this.#probedAt = atMs;
    const room = this.needs.room();
    if (this.#isStarting(room, atMs)) return;
    // A single loss may be chance, so a scout checks immediately.
    if (reading.gaps > 0) this.#doubts = Math.max(1, this.#doubts);
    this.#become(probed(this.#state, { ...reading, atMs, ownThreads: Math.max(1, room.running) }, room));
  }

  /** The page was slow to respond. */
  slow(ms: number): void {
    // Browsers slow down hidden pages, so that is not our workers' doing.
    if (this.#active && this.needs.machine.visible()) this.#become(lagged(this.#state, this.needs.clock.now(), ms, this.needs.room()));
  }

  #isStarting({ running }: Room, now: number): boolean {
    if (running === 0) this.#workingSince = undefined;
    else this.#workingSince ??= now;
    return now - (this.#workingSince ?? -Infinity) < startingMs;
  }

  #next(): void {
    const due = this.needs.clock.now() + tickMs;
    this.#tick = this.needs.clock.after(tickMs, () => {
      this.#next();
      this.slow(this.needs.clock.now() - due);
      void this.#scout();
      if (this.taken !== this.#told) this.#tell();
    });
  }

  async #scout(): Promise<void> {
    const { clock, machine } = this.needs;
    if (this.#scouting) return;
    const look = this.#lookDue(clock.now(), this.needs.room());
    if (look === undefined) return;
    this.#scouting = true;
    this.#scoutedAt = clock.now();
    try {
      const reading = (await machine.scout?.(look.ms)) ?? (look.forCapacity ? this.#blind(look.ms) : undefined);
      if (reading !== undefined && this.#active) this.#saw(look, reading, clock.now(), this.needs.room());
    } finally {
      this.#scouting = false;
    }
  }

  #lookDue(now: number, room: Room): Look | undefined {
    const since = now - this.#scoutedAt;
    const roomMs = roomScoutMs(this.needs.machine.cores);
    if (this.#state.window < room.full) {
      // Capacity found sooner would not be used. Once some is found, a second, longer scout follows immediately.
      if (now - this.#state.shedAtMs < this.#state.holdMs) return undefined;
      const found = this.#state.clears > 0;
      return since < (found ? atOnceMs : roomEveryMs)
        ? undefined
        : { forCapacity: true, pressed: false, counts: true, ms: found ? 2 * roomMs : roomMs };
    }
    if (room.running === 0 || this.#isStarting(room, now)) return undefined;
    const spared = room.running < room.cores;
    const pressed = isOthersPressure(this.needs.machine.signals?.().pressure ?? null, room.running, room.cores);
    const doubted = this.#doubts > 0 || pressed;
    const silent = now - this.#probedAt > silentAfterMs;
    const calmMs = silent ? silentEveryMs : spared ? sparedEveryMs : witnessEveryMs;
    if (since < (doubted ? atOnceMs : calmMs)) return undefined;
    return { forCapacity: false, pressed, counts: doubted || spared, ms: doubted ? roomMs : spared ? sparedScoutMs : witnessScoutMs };
  }

  #saw({ forCapacity, pressed, counts }: Look, reading: ProbeReading, atMs: number, room: Room): void {
    if (forCapacity) {
      this.#doubts = this.#telling = 0;
      return this.#become(scouted(this.#state, { ...reading, atMs, ownThreads: room.running + 1 }, room));
    }
    // Either signal alone may be caused by us. Foreign pressure together with a delayed scout is not.
    if (pressed && reading.gaps > 0) return this.#become(crowded(this.#state, atMs, room));
    this.#doubts = reading.gaps > 0 && this.#doubts < doubtsMax ? this.#doubts + 1 : 0;
    if (this.#doubts === 0) this.#telling = 0;
    if (counts && reading.lostMs >= ofFull(room) * reading.ranMs && ++this.#telling >= tellingMin)
      this.#become(crowded(this.#state, atMs, room));
  }

  /** If nothing can be measured, one more worker is tried now and then. */
  #blind(ms: number): ProbeReading | undefined {
    return this.needs.clock.now() - this.#state.shedAtMs < blindEveryMs ? undefined : { ranMs: ms, lostMs: 0, gaps: 0 };
  }

  #become(next: Yielding): void {
    const before = this.#state;
    this.#state = next;
    if (before.window !== next.window || before.why !== next.why) this.#tell();
  }

  #tell(): void {
    this.#told = this.taken;
    this.needs.changed();
  }
}
