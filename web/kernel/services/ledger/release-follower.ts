// Applies to the ledger the releases that the blocks service has verified (rule 12).
import type { JobId } from '../../lib/ids.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { isReleased, jobTagOf, type Release } from '../../protocol/objects/release.ts';
import type { ScopedBus } from '../../service.ts';
import type { JobLog } from './storage/job-log.ts';
import type { LedgerStore } from './storage/ledger-store.ts';

export class ReleaseFollower {
  constructor(
    private readonly bus: ScopedBus,
    private readonly store: LedgerStore,
  ) {}

  async start(): Promise<void> {
    this.bus.watch(blocksContract, 'releases', ({ releases }) => void this.#apply(releases));
    const known = await this.bus.ask(blocksContract, 'releases', 'query', {});
    if (known.ok) await this.#apply(known.value.body.releases);
  }

  /** Asks other stores, because a tab that stores no data knows only the recent releases. */
  async lookUp(job: JobId): Promise<void> {
    const found = await this.bus.ask(blocksContract, 'releases', 'lookup', { id: job });
    if (found.ok) await this.#apply(found.value.body.releases);
  }

  async #apply(releases: readonly Release[]): Promise<void> {
    for (const log of await this.store.release(releases))
      if (isReleased(log.release)) this.#dropUntagged(log);
  }

  #dropUntagged(log: JobLog): void {
    const untagged = [
      ...log.inputs().map((id) => ({ id, by: log.manifest.submitter })),
      ...Array.from(log.computed(), ({ event }) => ({ id: event.body.result, by: event.identity })),
    ];
    void this.bus.ask(blocksContract, 'jobs', 'delete', { job: jobTagOf(log.manifest), untagged });
  }
}
