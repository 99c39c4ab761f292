// Delivers a store's alerts to its operator. It runs in the command, so the address never reaches
// the store's process, and a restart of that process loses no alert.
import type { StoreAlert } from '../store/store-messages.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { retry } from '../../../platform/runtime/retry.ts';
import type { Scope } from '../../../platform/runtime/scope.ts';
import { alertText } from './alert-text.ts';
import type { PostFailure } from './post-text.ts';

/** The attempts outlast an outage of an hour. */
const retries = { retryMs: 5_000, retryMsMax: 600_000, attemptsMax: 14 };
/** Alerts in the pause after a post share the next one, so many jobs cause no flood. */
const pauseMs = 60_000;
/** Beyond this, the oldest alerts are dropped. */
const pendingMax = 1_000;

export interface PosterDeps {
  readonly post: (text: string) => Promise<PostFailure | undefined>;
  readonly linkOf: (job: string) => string;
  readonly report: (message: string) => void;
}

export class AlertPoster {
  /** Only the latest alert of each job is still true. */
  readonly #pending = new Map<string, StoreAlert>();
  #isPosting = false;

  constructor(
    private readonly scope: Scope,
    private readonly deps: PosterDeps,
  ) {}

  add(alert: StoreAlert): void {
    this.#pending.delete(alert.job);
    if (alert.kind === 'resumed') return;
    this.#pending.set(alert.job, alert);
    evictOldest(this.#pending, pendingMax);
    if (!this.#isPosting) void this.#postAll();
  }

  async #postAll(): Promise<void> {
    this.#isPosting = true;
    do await this.#postPending();
    while ((await this.scope.sleep(pauseMs)) && this.#pending.size > 0);
    this.#isPosting = false;
  }

  async #postPending(): Promise<void> {
    const { post, linkOf, report } = this.deps;
    let sent: StoreAlert[] = [];
    let failure: PostFailure | undefined;
    await retry(this.scope, retries, async () => {
      const hasFailedBefore = failure !== undefined;
      sent = [...this.#pending.values()];
      failure = sent.length === 0 ? undefined : await post(alertText(sent, linkOf));
      if (failure?.isTemporary && !hasFailedBefore)
        report(`A post to the address of --notify failed, and will be retried: ${failure.reason}.`);
      return !failure?.isTemporary;
    });
    if (failure !== undefined)
      report(`A notification is lost. Check the address of --notify: ${failure.reason}.`);
    for (const alert of sent)
      if (this.#pending.get(alert.job) === alert) this.#pending.delete(alert.job);
  }
}
