// Retries copying uploads that only this tab holds to other groups, until one accepts them. Within
// the group, repair does the same.
import type { ObjectId } from '../../kernel/lib/ids.ts';
import type { Clock } from '../../kernel/platform.ts';
import { blocksContract } from '../../kernel/protocol/contracts/blocks.ts';
import type { JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import type { Bus } from '../../kernel/service.ts';
import { findStoreNodes } from '../../kernel/find-store-nodes.ts';
import { copyToAnyOf, storingGroups } from './remote-copies.ts';
import { jobObjectsOf } from './replication-check.ts';

const pauseMsMin = 5_000;
const pauseMsMax = 120_000;
/**
 * A store may refuse a large file halfway through, so a slow round is followed by a longer pause.
 */
const pausePerRoundMs = 4;

export class PendingCopies {
  readonly #objects = new Set<ObjectId>();
  #isScheduled = false;
  #rounds = 0;

  constructor(
    private readonly bus: () => Bus,
    private readonly clock: Clock,
  ) {}

  add(object: ObjectId): void {
    this.#objects.add(object);
    this.#schedule(pauseMsMin);
  }

  /** Adds the job's code, input and shared files. */
  async addJob(job: JobSummary | undefined): Promise<void> {
    for (const object of (job && (await jobObjectsOf(this.bus(), job))) ?? []) this.add(object);
  }

  #schedule(ms: number): void {
    if (this.#isScheduled || this.#objects.size === 0) return;
    this.#isScheduled = true;
    this.clock.after(ms, () => {
      const startedAt = this.clock.now();
      void this.#offerAll().finally(() => {
        this.#isScheduled = false;
        this.#schedule(
          Math.min(pauseMsMax, pauseMsMin + pausePerRoundMs * (this.clock.now() - startedAt)),
        );
      });
    });
  }

  async #offerAll(): Promise<void> {
    const stores = (await findStoreNodes(this.bus()))
      .map(({ group }) => group)
      .filter((group) => group !== this.bus().self.group());
    const groups = [...new Set([...stores, ...(await storingGroups(this.bus(), this.#rounds++))])];
    if (groups.length === 0) return;
    for (const id of this.#objects) {
      const held = await this.bus().ask(blocksContract, 'objects', 'lookup', { id });
      // An object that is no longer found has expired.
      const isSettled = held.ok
        ? held.value.body.copies > 0 || (await copyToAnyOf(this.bus(), groups, [id]))
        : held.fault.code === 'not-found';
      if (isSettled) this.#objects.delete(id);
    }
  }
}
