// Tracks the group ids that this group answers for: its own, and those merged into it according to
// the directory or to other members. Members may lie, so unconfirmed ids get only half of the slots
// and expire unless repeated.
import type { GroupId, PeerId } from '../../../lib/ids.ts';
import { groupAliasesMax } from '../../../protocol/contracts/groups.ts';

const unconfirmedMax = groupAliasesMax / 2;
export const unconfirmedAliasTtlMs = 60_000;

export class GroupAliases {
  #group: GroupId;
  #absorbed: readonly GroupId[] = [];
  /** Who last reported each id, and when. */
  readonly #unconfirmed = new Map<GroupId, { readonly by: PeerId; readonly at: number }>();

  constructor(group: GroupId) {
    this.#group = group;
  }

  /**
   * Adds the ids that the directory reports, or reported to an earlier page load. Returns whether
   * anything changed.
   */
  mergeAbsorbed(group: GroupId, absorbed: readonly GroupId[]): boolean {
    if (group !== this.#group) {
      this.#group = group;
      this.#absorbed = [];
      this.#unconfirmed.clear();
    }
    const all = [...new Set([...this.#absorbed, ...absorbed])]
      .filter((other) => other !== group)
      .slice(-(groupAliasesMax - 1));
    const changed = all.join(' ') !== this.#absorbed.join(' ');
    this.#absorbed = all;
    return changed;
  }

  /** The ids confirmed by the directory. They are persisted across restarts. */
  get confirmed(): readonly GroupId[] {
    return this.#absorbed;
  }

  onGossip(by: PeerId, groups: readonly GroupId[], now: number): void {
    for (const group of groups) {
      if (group === this.#group || this.#absorbed.includes(group)) continue;
      if (this.#unconfirmed.has(group) || this.#unconfirmed.size < unconfirmedMax)
        this.#unconfirmed.set(group, { by, at: now });
    }
  }

  /** This group first. */
  list(now: number): GroupId[] {
    for (const [group, { at }] of this.#unconfirmed)
      if (now - at > unconfirmedAliasTtlMs) this.#unconfirmed.delete(group);
    return [this.#group, ...new Set([...this.#absorbed, ...this.#unconfirmed.keys()])].slice(
      0,
      groupAliasesMax,
    );
  }

  /**
   * The ids to gossip to other members. Unconfirmed ones are left out, or they would never expire.
   */
  advertised(): GroupId[] {
    return [this.#group, ...this.#absorbed].slice(0, groupAliasesMax);
  }
}
