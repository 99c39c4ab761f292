// The state machine of a job's handle, from which its state and activity follow.
//
//               queued, with data left to send
//   preparing ---------------------------------> streaming
//     |   |                                       |   |
//     |   +--- replicated --> submitted <---------+   |
//     |                                               |
//     +------- error -------> rejected <--------------+
//
//   any phase --- deleted, evicted or expired --> removed
//
// `preparing` and `streaming` appear as the state 'uploading', and `rejected` as 'failed'. While
// the job is `submitted`, the ledger decides its state:
//
//   queued --> running --> done, failed, cancelled      a retry reopens a done or failed job
//      ^          ^
//      +- paused -+
import { hasEnded, wasStopped } from '../../../protocol/jobs/terminal-states.ts';
import { callTimeoutMs, jobsPublishEveryMs } from '../../../protocol/limits.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { deferred } from '../lib/deferred.ts';
import { LullError, messageOf } from '../errors.ts';
import type { JobState } from '../../api/types.ts';
import { hasExpired, removalMessages, removalReason } from '../release/removal.ts';
import type { Download, JobActivity, Transfer } from '../../../protocol/jobs/activity.ts';
import type { JobHost } from './job-host.ts';
import { JobPromises } from './job-promises.ts';

const refetchAfterMs = 1_000;

type Phase =
  | { readonly name: 'preparing' | 'streaming' | 'submitted' }
  | { readonly name: 'rejected'; readonly message: string }
  | { readonly name: 'removed'; readonly message: string; readonly state: JobState };

const transitions: Record<Phase['name'], readonly Phase['name'][]> = {
  preparing: ['streaming', 'submitted', 'rejected', 'removed'],
  streaming: ['submitted', 'rejected', 'removed'],
  submitted: ['removed'],
  rejected: ['removed'],
  removed: [],
};

/** What this page knows about the job, and the ledger does not. */
interface LocalFacts {
  /** The last message from the preparation of its programs. Only a warning outlasts that. */
  preparation?: string;
  /** Why it waits for the job whose results are its input, or ''. */
  earlierJob?: string;
  upload?: (Transfer & { readonly isBehind: boolean }) | undefined;
  download?: Download | undefined;
  unreadable?: 'offline-results' | 'evictable-results' | undefined;
  isInputLost?: boolean;
  /** How many submissions and appends are overdue. */
  slowWrites?: number;
}

export class JobLifecycle {
  readonly promises = new JobPromises();
  #phase: Phase = { name: 'preparing' };
  #summary: JobSummary | undefined;
  readonly #facts: LocalFacts = {};
  readonly #streaming = deferred<void>();

  constructor(
    private readonly host: JobHost,
    readonly notify: () => void,
  ) {}

  /** Undefined until the ledger has published the job. */
  get summary(): JobSummary | undefined {
    return this.#summary;
  }

  get phase(): Phase['name'] {
    return this.#phase.name;
  }

  get state(): JobState {
    const published = this.#summary?.state ?? 'queued';
    switch (this.#phase.name) {
      case 'preparing':
        return 'uploading';
      // The job can be paused, or end, before its upload does.
      case 'streaming':
        return published === 'queued' || published === 'running' ? 'uploading' : published;
      case 'submitted':
        return published;
      case 'rejected':
        return 'failed';
      case 'removed':
        return this.#phase.state;
    }
  }

  get open(): boolean {
    return this.#summary?.open === true && !wasStopped(this);
  }

  /** The most important thing that applies. */
  get activity(): JobActivity {
    const phase = this.#phase;
    const { state } = this;
    const { preparation = '', upload, download, unreadable, isInputLost, slowWrites } = this.#facts;
    if (isInputLost) return { kind: 'input-lost' };
    if (phase.name === 'rejected')
      return { kind: 'failed', cause: 'submission', message: phase.message };
    if (phase.name === 'removed') return { kind: 'removed', message: phase.message };
    if (phase.name === 'preparing' && this.#facts.earlierJob)
      return { kind: 'preparing', message: this.#facts.earlierJob };
    // An unfinished transfer may well be the cause of what the ledger reports.
    if (state !== 'paused' && !wasStopped(this)) {
      if (upload && state !== 'done') return { kind: 'uploading', ...upload };
      if (download) return { kind: 'downloading', isPartial: state !== 'done', ...download };
      const isPreparing = phase.name === 'preparing' && preparation !== '';
      if (slowWrites && !isPreparing) return { kind: 'waiting', cause: 'slow-submission' };
    }
    const published = this.#summary?.activity ?? { kind: 'running' };
    if (!['running', 'paused', 'ended'].includes(published.kind)) return published;
    if (unreadable === 'evictable-results' || (unreadable && state !== 'cancelled'))
      return { kind: 'waiting', cause: unreadable };
    if (phase.name === 'preparing') return { kind: 'preparing', message: preparation };
    return preparation === '' || published.kind !== 'running'
      ? published
      : { kind: 'delayed', cause: 'no-checkpoints', message: preparation };
  }

  report<Name extends keyof LocalFacts>(name: Name, value: LocalFacts[Name]): void {
    if (this.#facts[name] === value) return;
    this.#facts[name] = value;
    if (this.#facts.upload && this.#summary) this.#enter({ name: 'streaming' });
    this.notify();
  }

  /** Waits for the job, or more of its input, to be stored. If that takes long, the job says so. */
  async explainDelay<T>(work: Promise<T>): Promise<T> {
    const count = (by: number) => this.report('slowWrites', (this.#facts.slowWrites ?? 0) + by);
    let isSlow = false;
    const cancel = this.host.after(callTimeoutMs, () => {
      isSlow = true;
      count(1);
    });
    try {
      return await work;
    } finally {
      cancel();
      if (isSlow) count(-1);
    }
  }

  update(summary: JobSummary): void {
    this.#summary = summary;
    if (this.phase !== 'rejected') this.promises.follow(summary.state);
    this.notify();
  }

  /** Call once code, input and records are replicated as far as the network allows. */
  markSubmitted(): void {
    this.promises.ready.resolve();
    this.#enter({ name: 'submitted' });
  }

  failSubmission(error: unknown): void {
    this.promises.ready.reject(error);
    this.#enter({ name: 'rejected', message: messageOf(error) });
  }

  markRemoved(message: string): void {
    if (!hasEnded(this.#summary!)) this.#summary = { ...this.#summary!, state: 'cancelled' };
    const { state } = hasEnded(this) ? this : this.#summary!;
    this.#enter({ name: 'removed', message, state });
  }

  /** Call when the ledger no longer lists the job. */
  async checkRemoved(): Promise<void> {
    if (this.#summary === undefined || this.phase === 'removed') return;
    const reason = await removalReason(this.host.bus(), this.#summary, this.host.wall());
    if (reason !== '') this.markRemoved(reason);
  }

  /** After a sleep, this tab's ledger keeps a job for longer than its donors have. */
  async checkExpired(): Promise<void> {
    if (await hasExpired(this.host.bus(), this.#summary!, this.host.earliestWall()))
      this.markRemoved(removalMessages.expired);
    // Its warning depends on the time alone.
    else this.notify();
  }

  /** Ignores an event that comes too late, such as the end of a deleted job's submission. */
  #enter(next: Phase): void {
    if (!transitions[this.phase].includes(next.name)) return;
    this.#phase = next;
    if (next.name === 'streaming') this.#streaming.resolve();
    if (hasEnded(this)) this.promises.follow(this.state);
    this.notify();
  }

  throwIfRemoved(): void {
    if (this.#phase.name === 'removed') throw new LullError('not-found', this.#phase.message);
  }

  /** Waits until the job can be used. @throws LullError if it was rejected or removed */
  async loaded(): Promise<JobSummary> {
    if (this.phase !== 'submitted')
      await Promise.race([this.promises.ready.promise, this.#streaming.promise]);
    while (this.#summary === undefined) await this.host.nextChange(refetchAfterMs);
    this.throwIfRemoved();
    return this.#summary;
  }

  /**
   * Waits until the ledger publishes a change that it has recorded, so that the caller sees it. The
   * wait is bounded, because another tab may have overwritten the change.
   */
  async waitUntil(predicate: (summary: JobSummary) => boolean): Promise<void> {
    for (let tries = 0; tries < 3 && !predicate(this.#summary!); tries++)
      await this.host.nextChange(2 * jobsPublishEveryMs);
  }
}
