// The latest release of each job, whether or not this tab holds the job.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { releasesMax } from '../../../limits.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { releaseKey, releaseVersion, type Release } from '../../../protocol/objects/release.ts';
import { expiryOf, retentionOf } from '../../../protocol/objects/retention.ts';
import { isNewer } from '../../../gossip/gossip.ts';

export class ReleaseIndex {
  /** With extensions. Apart from the others, which must not crowd them out. */
  readonly #final = new Map<string, Release>();
  readonly #kept = new Map<string, Release>();

  of({ submitter, nonce }: Pick<JobManifest, 'submitter' | 'nonce'>): Release | undefined {
    const key = releaseKey(submitter, nonce);
    return this.#final.get(key) ?? this.#kept.get(key);
  }

  /** Returns whether the release is news. */
  add(release: Release): boolean {
    if (release.usedBy !== undefined) return false;
    const known = this.of({ submitter: release.owner, nonce: release.subject });
    if (known !== undefined && !isNewer(releaseVersion(release), releaseVersion(known)))
      return false;
    const key = releaseKey(release.owner, release.subject);
    this.#kept.delete(key);
    evictOldest(
      (release.state === 'kept' && release.extendedTo === undefined ? this.#kept : this.#final).set(
        key,
        release,
      ),
      releasesMax,
    );
    return true;
  }

  dropExpired(time: number): void {
    for (const releases of [this.#final, this.#kept])
      for (const [key, release] of releases)
        if (retentionOf({ expires: expiryOf(release, release) }, time).verdict === 'drop')
          releases.delete(key);
  }
}
