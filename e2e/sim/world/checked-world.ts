// The world as the workload and the checkers see it. A tab is a profile (store and identity) that
// may or may not have a running process.
import type { PeerId } from '../../../web/lib/ids.ts';
import type { Platform, Storage } from '../../../web/platform/ports.ts';
import { describeDecision } from '../../../web/protocol/jobs/scheduling-decisions.ts';
import type { TabClock } from '../../../web/kernel/testing/tab-clock.ts';
import { World, type OpenTab } from '../../../web/kernel/testing/world.ts';
import { Violations, type Invariant } from '../monitors/violations.ts';
import { allGather, oneThread } from './thread-partition.ts';
import { SimEventHash } from '../monitors/event-hash.ts';

export const networkName = 'sim';
export const quotaBytes = 64 * 1024 * 1024;
const pollEveryMs = 500;

/** One run of a tab, from start to exit. */
export interface TabProcess extends OpenTab {
  /** The tab's number. */
  readonly number: number;
  readonly clock: TabClock;
}

export interface CheckedTab {
  readonly number: number;
  store: Storage;
  process: TabProcess | undefined;
  starting: boolean;
  /** Its store and user are gone permanently. */
  lost?: boolean;
}

export abstract class CheckedWorld<Tab extends CheckedTab = CheckedTab> extends World {
  /** Only this thread's tabs. */
  abstract readonly tabs: readonly Tab[];
  readonly log: SimEventHash;
  readonly violations: Violations;
  /** Every running process, including second tabs. */
  readonly processes = new Map<PeerId, TabProcess>();

  constructor(
    readonly seed: string,
    trace?: (line: string) => void,
    readonly threads = oneThread,
  ) {
    super();
    this.log = new SimEventHash(trace);
    this.violations = new Violations(this.log, () => this.clock.now());
  }

  get live(): Tab[] {
    return this.tabs.filter(({ process }) => process !== undefined);
  }

  /** Undefined if the tab is in another thread. */
  tabAt(number: number): Tab | undefined {
    return this.tabs.find((tab) => tab.number === number);
  }

  note(what: string): void {
    this.log.note(`${this.clock.now().toFixed(3)} ${what}`);
  }

  later(ms: number, run: () => void): void {
    this.clock.after(ms, run);
  }

  /** Collects one value from every thread, in order. All must be at the barrier named `what`. */
  gather<T>(what: string, mine: T): readonly T[] {
    return allGather(this.threads, what, mine);
  }

  /**
   * Advances the clock until `missing` returns undefined in every thread. After `withinMs`, records
   * its last result as a violation.
   */
  async expectEventually(
    withinMs: number,
    what: string,
    missing: () => Promise<string | undefined>,
    invariant: Invariant = 'L',
  ): Promise<boolean> {
    for (const end = this.clock.now() + withinMs; ; await this.clock.advance(pollEveryMs)) {
      const mine = (await this.clock.finish(missing())) ?? null;
      const left = this.gather(what, mine).find((each) => each !== null);
      if (left === undefined) return true;
      if (this.clock.now() < end) continue;
      if (this.threads.index === 0)
        this.violations.add(invariant, `${what} within ${withinMs / 1_000} s: ${left}`);
      return false;
    }
  }

  /** A bug that a live tab reports violates S12. */
  protected reporterOf({ number }: Tab, clock: TabClock): Platform['report'] {
    return (level, message, detail) => {
      this.note(`tab ${number} ${level}: ${message}`);
      if (level !== 'bug' || !clock.alive) return;
      const text = detail instanceof Error ? (detail.stack ?? detail.message) : String(detail);
      this.violations.add('S12', `tab ${number}: ${message}: ${text}`);
    };
  }

  /** Decisions are printed, but not hashed, so a traced run has the same hash. */
  protected tracerOf({ number }: Tab): NonNullable<Platform['trace']> {
    return (job, decision) => {
      if (this.log.trace === undefined) return;
      const owner = decision.donor && this.processes.get(decision.donor);
      const text = describeDecision(decision, owner && `tab ${owner.number}`);
      this.log.trace(
        `${this.clock.now().toFixed(3)} tab ${number}, job ${job.slice(0, 8)}: ${text}`,
      );
    };
  }

  /** A closing page gets a second for its goodbyes. */
  protected shutDown({ kernel }: TabProcess): Promise<void> {
    return Promise.race([kernel.stop(), this.clock.sleep(1_000)]);
  }

  /** Stops the process's timers and messages. */
  protected kill({ kernel, clock }: TabProcess): void {
    clock.die();
    this.disconnect(kernel);
    this.processes.delete(kernel.self.peer);
  }
}
