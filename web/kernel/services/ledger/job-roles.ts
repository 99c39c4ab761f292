// Determines the role of this group and tab for a job: home, standby, follower or none.
import type { GroupId } from '../../../lib/ids.ts';
import type { GroupsView } from '../../../protocol/contracts/groups.ts';
import type { Self } from '../../../platform/service.ts';
import type { JobLog } from './storage/job-log.ts';
import { isShardable } from '../../../protocol/formats/job-rules.ts';

export class JobRoles {
  view: GroupsView | undefined;
  readonly #followed = new WeakSet<JobLog>();

  constructor(
    private readonly self: Self,
    readonly isStoreNode = false,
  ) {}

  /** A kernel without the groups service answers for everything. */
  answersFor(group: GroupId): boolean {
    return (
      this.view === undefined || group === this.self.group() || this.view.answersFor.includes(group)
    );
  }

  /** Any peer can sign a takeover, so none deposes the home that the submitter has named. */
  isHome({ fold, isExcerpt }: JobLog): boolean {
    return !isExcerpt && (this.answersFor(fold.settings.home) || this.answersFor(fold.homes[0]!));
  }

  /** 1 for the first standby, and so on; undefined if this group is none. */
  standbyRank({ fold }: JobLog): number | undefined {
    const rank = fold.homes.findIndex((group) => this.answersFor(group));
    return rank > 0 ? rank : undefined;
  }

  follow(log: JobLog): void {
    this.#followed.add(log);
  }

  /** Whether this tab submitted or opened the job. A store node follows every job. */
  isFollowed(log: JobLog): boolean {
    return (
      this.isStoreNode || log.manifest.submitter === this.self.identity || this.#followed.has(log)
    );
  }

  /**
   * Whether this copy is not replicated. A group that only computes shards of a job has just its
   * manifest and settings.
   */
  isPartial(log: JobLog): boolean {
    return (
      isShardable(log.manifest) &&
      !this.isHome(log) &&
      this.standbyRank(log) === undefined &&
      !this.isFollowed(log) &&
      !log.ended
    );
  }
}
