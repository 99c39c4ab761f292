// Slices that no manifest lists yet. They are safe while their upload goes on, and go with their job.
// After a reload or a long silence they are abandoned: the upload may still resume, unless a full
// store evicts them first.
import type { Clock } from '../../../../platform/ports.ts';
import type { JobTag } from '../../../../protocol/objects/retention-record.ts';
import type { SliceIndex } from './slice-index.ts';

export const abandonAfterMs = 600_000;
/** How long orphans are stored after the last of their upload has arrived. */
export const orphanMs = 3_600_000;

interface Arrival {
  readonly job: JobTag | undefined;
  /** Slices of one upload are recognised by their common expiry and items. */
  readonly upload: string;
  readonly at: number;
}

export class OrphanSlices {
  readonly #arrivals = new Map<string, Arrival>();

  constructor(
    private readonly clock: Clock,
    private readonly index: SliceIndex,
    private readonly isInUse: (hash: string) => boolean,
  ) {}

  onStored(hash: string, expires: number, job: JobTag | undefined): void {
    if (!this.#isOrphan(hash)) return;
    const upload = [expires, ...(job?.items ?? [])].join();
    this.#arrivals.set(hash, { job, upload, at: this.clock.now() });
  }

  isAbandoned(hash: string): boolean {
    return this.#isOrphan(hash) && !this.#arrivals.has(hash) && !this.isInUse(hash);
  }

  ofJobs(isSelected: (job: JobTag) => boolean): string[] {
    return [...this.#arrivals].flatMap(([hash, { job }]) =>
      job !== undefined && this.#isOrphan(hash) && isSelected(job) ? [hash] : [],
    );
  }

  /** Abandons silent uploads, and returns the orphans whose time is up. */
  sweep(): string[] {
    const active = new Set<string>();
    for (const { upload, at } of this.#arrivals.values())
      if (this.clock.now() - at < abandonAfterMs) active.add(upload);
    for (const [hash, { upload }] of this.#arrivals) {
      if (this.#isOrphan(hash) && (active.has(upload) || this.isInUse(hash))) continue;
      this.#arrivals.delete(hash);
      if (this.#isOrphan(hash)) this.index.occupancy.refund(hash);
    }
    // Only the expiry is stored, so it has to identify an upload that resumes after a reload.
    const orphans = [...this.index.slices].filter(([hash]) => this.#isOrphan(hash));
    const wall = this.clock.wall();
    const recent = new Set(
      orphans.flatMap(([, { expires, orphanUntil }]) => (orphanUntil! > wall ? [expires] : [])),
    );
    return orphans.flatMap(([hash, { expires }]) => (recent.has(expires) ? [] : [hash]));
  }

  #isOrphan(hash: string): boolean {
    const { slices, referrers } = this.index;
    return typeof slices.get(hash)?.orphanUntil === 'number' && !referrers.has(hash);
  }
}
