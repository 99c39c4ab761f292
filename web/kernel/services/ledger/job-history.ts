// Loads finished jobs on demand, from this tab's archive and from the members that keep them.
import { forEachConcurrently } from '../../../lib/async/for-each-concurrently.ts';
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import type { JobId } from '../../../lib/ids.ts';
import { ledgerContract, type JobSelection } from '../../../protocol/contracts/ledger.ts';
import type { ScopedBus } from '../../../platform/service.ts';
import type { LedgerStore } from './storage/ledger-store.ts';
import type { AntiEntropy } from './sync/anti-entropy.ts';
import type { LedgerMembers } from './sync/member-broadcaster.ts';

/** More than one, because a member may have just joined too. */
const membersAsked = 2;
const concurrentReadsMax = 16;
/** Shorter than the timeout of the peer that waits for this tab. */
const relayMsMax = 3_000;

export class JobHistory {
  #loading = 0;

  constructor(
    private readonly bus: ScopedBus,
    private readonly store: LedgerStore,
    private readonly members: LedgerMembers,
    private readonly antiEntropy: AntiEntropy,
    private readonly lookUpRetention: (job: JobId) => Promise<void>,
  ) {}

  get isLoading(): boolean {
    return this.#loading > 0;
  }

  async load(selection: JobSelection): Promise<void> {
    const { store } = this;
    this.#loading++;
    try {
      await this.#fetch(selection);
      await forEachConcurrently(store.index.select(selection), concurrentReadsMax, ({ id }) =>
        store.open(id),
      );
      // Only its retention record tells that a job's caller has left, and a newcomer has none.
      const unsure = store.index.select(selection).filter((job) => !job.ended && !job.release);
      const lookups = forEachConcurrently(unsure, concurrentReadsMax, ({ id }) =>
        this.lookUpRetention(id),
      );
      await waitAtMost(this.bus.scope, relayMsMax, lookups);
    } finally {
      this.#loading--;
    }
  }

  /** Any member answers for its group, so one without the history fetches what others ask for. */
  async readThrough(job: JobId): Promise<void> {
    if (!this.members.keepsHistory && this.store.index.held(job) === undefined)
      await waitAtMost(this.bus.scope, relayMsMax, this.#fetch({ job }));
  }

  /** The group's jobs that this tab may lack, because it keeps no history. */
  async listOthers(selection: JobSelection): Promise<JobId[]> {
    const [donor] = this.members.donors();
    if (this.members.keepsHistory || donor === undefined) return [];
    const options = { peer: donor.peer, timeoutMs: relayMsMax };
    const reply = await this.bus.ask(ledgerContract.listJobIds, selection, options);
    return reply.ok ? reply.value.body.jobs : [];
  }

  async #fetch(selection: JobSelection): Promise<void> {
    const { members, store } = this;
    const sources = new Set([...members.donors(), ...members.alive()]);
    for (const { peer } of [...sources].slice(0, membersAsked))
      if (selection.job === undefined || store.index.held(selection.job) === undefined)
        await this.antiEntropy.fetch(peer, selection);
  }
}
