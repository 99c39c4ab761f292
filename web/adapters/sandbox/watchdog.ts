// Pings a busy sandbox, to detect that it has crashed or exceeded a time limit.
//
// Running out of memory is such a crash. The rest of the part is then rerun item by item, to
// identify the cause.
import type { Cancel, Clock } from '../../platform/ports.ts';
import { flushEveryMs } from '../../protocol/sandbox/frame-messages.ts';
import type { SandboxEvent } from '../../protocol/sandbox/sandbox-types.ts';

const pingEveryMs = 500;
/** Used once the code should have loaded. */
const pingLateEveryMs = 250;
/**
 * Neither the frame nor the browser reports a crashed process, so this many missed pings detect it.
 * A few suffice if the only consequence is a careful rerun. Blaming an item takes twice as many,
 * because the machine may just be busy.
 */
const pingsMissedMax = 3;
const pingsMissedBlamingMax = 2 * pingsMissedMax;
/** How long an item may continue after `task.signal` has signalled its timeout. */
const itemGraceMs = 250;
/** Check right after the item's deadline, not up to a second later. */
const deadlineSlackMs = 20;

export type SandboxState = 'loading' | 'ready' | 'running' | 'paused' | 'still' | 'dead';

interface WatchedSandbox {
  state(): SandboxState;
  nextItem(): number;
  ping(n: number): void;
  /** Kills the sandbox, and reports why. */
  fail(event: SandboxEvent): void;
}

export class Watchdog {
  /** The time of the latest results, for which the Worker rests before its next item. */
  lastTookMs = 0;
  /** The percentage of time spent computing. Rests do not count as stalling. */
  #shareOfTime = 100;
  #careful = false;
  #pinged = 0;
  #ponged = 0;
  /** Since when the sandbox has been loading, or running its span. */
  #busySince = 0;
  #cancelCheck: Cancel | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly itemMs: number,
    public loadMsMax: number,
    private readonly sandbox: WatchedSandbox,
  ) {}

  /** Call when the sandbox starts to load, or to run a span. */
  start(careful = false, shareOfTime = 100): void {
    this.#careful = careful;
    this.#shareOfTime = shareOfTime;
    this.lastTookMs = 0;
    this.#pinged = this.#ponged = 0;
    this.#busySince = this.clock.now();
    this.#scheduleCheck(Math.min(pingEveryMs, this.#limitMs() + deadlineSlackMs));
  }

  /** Call when the sandbox has paused. The relay's pongs then confirm that it still is. */
  watchPause(): void {
    this.#ponged = this.#pinged;
    this.#scheduleCheck(pingEveryMs);
  }

  stop(): void {
    this.#cancelCheck?.();
  }

  onPong(n: number, stalledMs: number): void {
    if (n < this.#ponged || n > this.#pinged || !this.#busy()) return;
    this.#ponged = n;
    const leftMs = this.#limitMs() - stalledMs;
    if (leftMs > 0) {
      if (leftMs + deadlineSlackMs < pingEveryMs) this.#scheduleCheck(leftMs + deadlineSlackMs);
      return;
    }
    if (this.sandbox.state() === 'loading') {
      const message = `The code did not finish loading within ${this.loadMsMax / 1000} s.`;
      this.sandbox.fail({
        type: 'failed',
        error: { index: 0, name: 'LoadError', message, stack: '' },
        timedOut: true,
      });
      return;
    }
    this.sandbox.fail({
      type: 'dead',
      cause: 'item-time',
      index: this.sandbox.nextItem(),
      message: `The item took longer than ${this.itemMs / 1000} s.`,
    });
  }

  #restMs() {
    return (Math.min(this.lastTookMs, this.itemMs) + flushEveryMs) * (100 / this.#shareOfTime - 1);
  }

  #limitMs() {
    return this.sandbox.state() === 'loading'
      ? this.loadMsMax
      : this.itemMs + this.#restMs() + itemGraceMs;
  }

  #busy() {
    return ['loading', 'running', 'paused'].includes(this.sandbox.state());
  }

  #loadsLate() {
    return (
      this.sandbox.state() === 'loading' && this.clock.now() - this.#busySince >= this.loadMsMax
    );
  }

  /**
   * Whether a crash would be blamed on the code: in a careful run, or while it is loading within
   * its time limit.
   */
  #blames() {
    return this.sandbox.state() === 'loading' ? !this.#loadsLate() : this.#careful;
  }

  #checkLiveness(): void {
    if (!this.#busy()) return;
    // During a pause, the machine's user may be keeping it busy.
    const isPatient = this.#blames() || this.sandbox.state() === 'paused';
    if (this.#pinged - this.#ponged >= (isPatient ? pingsMissedBlamingMax : pingsMissedMax)) {
      this.sandbox.fail({
        type: 'dead',
        cause: 'unresponsive',
        index: this.sandbox.state() === 'running' ? this.sandbox.nextItem() : null,
        message: 'The sandbox stopped responding; the code may have run out of memory.',
      });
      return;
    }
    this.sandbox.ping(++this.#pinged);
    this.#scheduleCheck(this.#loadsLate() ? pingLateEveryMs : pingEveryMs);
  }

  #scheduleCheck(ms: number): void {
    this.#cancelCheck?.();
    this.#cancelCheck = this.clock.after(ms, () => this.#checkLiveness());
  }
}
