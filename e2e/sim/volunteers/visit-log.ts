// Records what a volunteer's sandboxes do, for the time account.
import { success } from '../../../web/lib/outcome.ts';
import type { Clock, Sandbox } from '../../../web/platform/ports.ts';
import type { Running } from '../../../web/protocol/contracts/executor.ts';
import { scriptedSandbox } from '../../../web/kernel/testing/scripted-sandbox.ts';
import type { Computed } from './odd-donors.ts';
import type { Visit } from './population.ts';

/** One computation of an item. Its times are in ms since the job was submitted. */
export interface Attempt {
  readonly item: number;
  /** Without its pauses. An interval that is not over ends at Infinity, as does the attempt. */
  readonly computing: [from: number, end: number][];
  endedAt: number;
  isFinished: boolean;
}

export interface VisitLog {
  readonly visit: Visit;
  readonly attempts: readonly Attempt[];
  /** Each change in the number of runs that fetch their data or hold a core. */
  readonly runs: readonly { readonly at: number; readonly count: number }[];
}

export class VisitRecorder implements VisitLog {
  readonly attempts: Attempt[] = [];
  readonly runs: { at: number; count: number }[] = [];

  constructor(
    readonly visit: Visit,
    private readonly now: () => number,
  ) {}

  setRunning(running: readonly Running[]): void {
    const count = running.filter(({ phase }) => phase === 'fetching' || phase === 'running').length;
    if (count !== this.runs.at(-1)?.count) this.runs.push({ at: this.now(), count });
  }

  sandbox(clock: Clock, compute: (item: number) => Computed, isPausable: boolean): Sandbox {
    const open: Sandbox['open'] = async (job, host) => {
      let attempt: Attempt | undefined;
      const suspend = () => {
        const latest = attempt?.computing.at(-1);
        if (latest?.[1] === Infinity) latest[1] = this.now();
      };
      const end = (isFinished: boolean) => {
        suspend();
        if (attempt !== undefined) [attempt.endedAt, attempt.isFinished] = [this.now(), isFinished];
        attempt = undefined;
      };
      const script = (item: number) => {
        end(true);
        attempt = {
          item,
          computing: [[this.now(), Infinity]],
          endedAt: Infinity,
          isFinished: false,
        };
        this.attempts.push(attempt);
        return compute(item);
      };
      const opened = await scriptedSandbox(clock, script, { isPausable: () => isPausable }).open(
        job,
        {
          event: (event) => {
            if (event.type === 'results') end(true);
            host.event(event);
          },
        },
      );
      if (!opened.ok) return opened;
      const instance = opened.value;
      return success({
        ...instance,
        pause: () => instance.pause().finally(suspend),
        resume: () => {
          attempt?.computing.push([this.now(), Infinity]);
          instance.resume();
        },
        kill: () => {
          end(false);
          instance.kill();
        },
      });
    };
    return { open, warm: () => undefined };
  }
}
