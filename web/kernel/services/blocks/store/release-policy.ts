// What a store needs to know about releases (rule 12).
import type { IdentityId, ObjectId } from '../../../lib/ids.ts';
import type { ObjectManifest } from '../../../protocol/objects/object-manifest.ts';
import type { JobTag } from '../../../protocol/objects/release.ts';

export type ObjectOrigin = Pick<ObjectManifest, 'by' | 'type' | 'job'>;

export interface ReleasePolicy {
  /** Whether data with this tag is no longer stored. */
  isReleased(job: JobTag): boolean;
  /** Whether the owner has deleted this file, or this object's job. */
  isDeleted(id: ObjectId, origin: ObjectOrigin): boolean;
  /** Whether the job with this key may be dropped to make room. */
  isEvictable(key: string): boolean;
  /**
   * Evicts jobs other than `job`: those of `owner` first, and the oldest first. Returns whether it
   * reached `isEnough`.
   */
  makeRoom(owner: IdentityId, job: JobTag | undefined, isEnough: () => boolean): Promise<boolean>;
}

export const nothingReleased: ReleasePolicy = {
  isReleased: () => false,
  isDeleted: () => false,
  isEvictable: () => false,
  makeRoom: () => Promise.resolve(false),
};
