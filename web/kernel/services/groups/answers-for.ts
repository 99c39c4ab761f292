// Tracks the group ids that this group answers for: its own, and those merged into it according to the directory or to other members. Members may lie, so unconfirmed ids get only half of the slots and expire unless repeated.
import type { GroupId, PeerId } from '../../lib/ids.ts';
import { answersForMax } from '../../protocol/contracts/groups.ts';

const hearsayMax = answersForMax / 2;
export const hearsayLastsMs = 60_000;

export class AnswersFor {
  #group: GroupId;
  #absorbed: readonly GroupId[] = [];
  /** Who last reported each id, and when. */
  readonly #hearsay = new Map<GroupId, { readonly by: PeerId; readonly at: number }>();

  constructor(group: GroupId) {
    this.#group = group;
  }

  /** Adds the ids that the directory reports, or reported to an earlier page load. Returns whether anything changed. */
  absorbed(group: GroupId, absorbed: readonly GroupId[]): boolean {
    if (group !== this.#group) {
      this.#group = group;
      this.#absorbed = [];
      this.#hearsay.clear();
    }
    const all = [...new Set([...this.#absorbed, ...absorbed])].filter((other) => other !== group).slice(-(answersForMax - 1));
    const changed = all.join(' ') !== this.#absorbed.join(' ');
    this.#absorbed = all;
    return changed;
  }

  /** The ids confirmed by the directory. They are persisted across restarts. */
  get certain(): readonly GroupId[] {
    return this.#absorbed;
  }

  heard(by: PeerId, groups: readonly GroupId[], now: number): void {
    for (const group of groups) {
      if (group === this.#group || this.#absorbed.includes(group)) continue;
      if (this.#hearsay.has(group) || this.#hearsay.size < hearsayMax) this.#hearsay.set(group, { by, at: now });
    }
  }

  /** This group first. */
  list(now: number): GroupId[] {
    for (const [group, { at }] of this.#hearsay) if (now - at > hearsayLastsMs) this.#hearsay.delete(group);
    return [this.#group, ...new Set([...this.#absorbed, ...this.#hearsay.keys()])].slice(0, answersForMax);
  }

  /** The ids to gossip to other members. Unconfirmed ones are left out, or they would never expire. */
  told(): GroupId[] {
    return [this.#group, ...this.#absorbed].slice(0, answersForMax);
  }
}
