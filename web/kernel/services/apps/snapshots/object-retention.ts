// Stores complete copies of what a member needs to wake an app: its code, programs and snapshot.
// The group's erasure-coded slices are not enough, because a majority of the members may return
// long before their holders.
import type { ObjectId } from '../../../../lib/ids.ts';
import type { Platform } from '../../../../platform/ports.ts';
import type { AppManifest } from '../../../../protocol/app-schemas.ts';
import type { AppObjects } from '../instance/app-object-store.ts';

const retryMs = 10_000;

export class AppObjectRetention {
  #retained = '';
  #notBefore = 0;

  constructor(
    private readonly objects: AppObjects,
    private readonly platform: Pick<Platform, 'clock' | 'profileRole'>,
  ) {}

  /** Called periodically. */
  retain({ code, shared = [] }: AppManifest, snapshot: ObjectId | null): void {
    const { clock, profileRole } = this.platform;
    // A tab fetches data files as they are read.
    const files = [
      code,
      ...shared
        .filter(({ role }) => role !== 'data' || profileRole === 'store')
        .map(({ object }) => object),
    ];
    const key = [snapshot, ...files].join();
    if (key === this.#retained || clock.now() < this.#notBefore) return;
    this.#notBefore = Infinity;
    void this.objects.retain(files, snapshot).then(
      () => ([this.#retained, this.#notBefore] = [key, 0]),
      () => (this.#notBefore = clock.now() + retryMs),
    );
  }
}
