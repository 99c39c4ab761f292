// The latest release of each job, whether or not this tab holds the job.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { releasesMax } from '../../../limits.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { releaseKey, releaseStates, type Release } from '../../../protocol/objects/release.ts';
import { isPastRetention } from '../events/validation.ts';

const compare = (a: Release, b: Release): number =>
  releaseStates.indexOf(a.state) - releaseStates.indexOf(b.state) || a.at - b.at;

export class ReleaseIndex {
  /** Apart from the others, which must not crowd them out. */
  readonly #final = new Map<string, Release>();
  readonly #kept = new Map<string, Release>();

  of({ submitter, nonce }: Pick<JobManifest, 'submitter' | 'nonce'>): Release | undefined {
    const key = releaseKey(submitter, nonce);
    return this.#final.get(key) ?? this.#kept.get(key);
  }

  /** Returns whether the release is news. */
  add(release: Release): boolean {
    const known = this.of({ submitter: release.owner, nonce: release.subject });
    if (known !== undefined && compare(release, known) <= 0) return false;
    const key = releaseKey(release.owner, release.subject);
    this.#kept.delete(key);
    evictOldest(
      (release.state === 'kept' ? this.#kept : this.#final).set(key, release),
      releasesMax,
    );
    return true;
  }

  dropExpired(wallMs: number): void {
    for (const releases of [this.#final, this.#kept])
      for (const [key, release] of releases)
        if (isPastRetention(release, wallMs)) releases.delete(key);
  }
}
