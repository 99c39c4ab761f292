// Tells donors that the program of an attached job is still running (rule 18).
import { callerHeartbeatMs } from '../../../protocol/limits.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Bus } from '../../../platform/service.ts';
import { findRetentionRecord, releaseJob } from './retention-records.ts';

export class CallerHeartbeat {
  /** When the next heartbeat is due. It is undefined unless this program is attached. */
  #dueAt: number | undefined;

  constructor(private readonly host: { bus(): Bus; now(): number }) {}

  /** Sends the first heartbeat. @throws LullError */
  async attach(job: JobSummary): Promise<void> {
    if (this.#dueAt === undefined) await this.#send(job);
  }

  /**
   * Sends a heartbeat if one is due. Call it periodically until the job ends. The next heartbeat
   * makes up for one that fails.
   */
  sendIfDue(job: JobSummary): void {
    if (this.host.now() >= (this.#dueAt ?? Infinity)) this.#send(job).catch(() => undefined);
  }

  /** Lets the job run without another program that was attached to it. @throws LullError */
  async detachOthers(job: JobSummary): Promise<void> {
    const bus = this.host.bus();
    if (this.#dueAt === undefined && (await findRetentionRecord(bus, job))?.attached)
      await releaseJob(bus, job, { attached: false });
  }

  #send(job: JobSummary): Promise<void> {
    this.#dueAt = this.host.now() + callerHeartbeatMs;
    return releaseJob(this.host.bus(), job, { attached: true });
  }
}
