// Sends this tab's status report to the server for as long as somebody looks at the roster. It
// renews no lease, so a dormant tab reports without waking.
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import type { StatusReport } from '../../../protocol/contracts/roster.ts';
import { watchLeaseMs } from '../../../protocol/contracts/roster-listing.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ScopedBus } from '../../../platform/service.ts';
import type { ReportCipher } from './report-cipher.ts';

/** The shortest interval between reports of a changed state. */
const stateEveryMs = 1_000;

export class Reporter {
  readonly #timer: Timer;
  #watchedUntil = -Infinity;
  #figuresEveryMs = stateEveryMs;
  #checkedAt = -Infinity;
  /** An unchanged report is sent as the same text, so that viewers do not fetch it again. */
  #last = { json: '', sealed: '' };

  constructor(
    private readonly bus: ScopedBus,
    private readonly cipher: ReportCipher,
    private readonly report: () => Promise<StatusReport>,
  ) {
    this.#timer = new Timer(bus.scope, () => void this.#send(false));
  }

  /** The server takes a missing answer for silence, so this one is sent even without a change. */
  onWatch(everyMs: number): void {
    this.#watchedUntil = this.bus.scope.now() + watchLeaseMs;
    this.#figuresEveryMs = Math.max(stateEveryMs, everyMs);
    void this.#send(true);
  }

  /** Call when more has changed than a figure. */
  onStateChange(): void {
    const now = this.bus.scope.now();
    if (now < this.#watchedUntil) this.#timer.startWithin(this.#checkedAt + stateEveryMs - now);
  }

  async #send(isAnswer: boolean): Promise<void> {
    this.#checkedAt = this.bus.scope.now();
    if (this.#checkedAt >= this.#watchedUntil) return;
    this.#timer.restart(this.#figuresEveryMs);
    const report = await this.report();
    const json = JSON.stringify(report);
    if (json !== this.#last.json)
      this.#last = { json, sealed: this.cipher.seal(this.bus.self.peer, report) };
    else if (!isAnswer) return;
    await this.bus.ask(trackerContract.sendReport, { report: this.#last.sealed });
  }
}
