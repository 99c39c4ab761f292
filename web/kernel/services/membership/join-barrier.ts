// Lets other services wait until this tab has joined its group: every member that the directory
// listed has responded, or has been given up.
import type { PeerId } from '../../../lib/ids.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';

export class JoinBarrier {
  readonly #pending = new Set<PeerId>();
  #isOpen = false;
  #resolve: () => void = () => undefined;
  opened = new Promise<void>((resolve) => (this.#resolve = resolve));

  constructor(
    private readonly members: () => readonly Member[],
    private readonly publishView: () => void,
  ) {}

  expect(peer: PeerId): void {
    if (!this.#isOpen) this.#pending.add(peer);
  }

  /** Returns whether the peer was expected. */
  giveUp(peer: PeerId): boolean {
    return this.#pending.delete(peer);
  }

  /**
   * Opens the barrier if no member is pending, and the directory has placed this tab in a group.
   */
  check(isPlaced: boolean): void {
    if (this.#isOpen) return;
    for (const { peer } of this.#pending.size === 0 ? [] : this.members())
      this.#pending.delete(peer);
    if (isPlaced && this.#pending.size === 0) this.open();
  }

  /** Call before the tab joins again. */
  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#pending.clear();
    this.opened = new Promise((resolve) => (this.#resolve = resolve));
  }

  open(): void {
    if (this.#isOpen) return;
    this.#isOpen = true;
    // Published first, so that the waiters find the members in the view.
    this.publishView();
    this.#resolve();
  }
}
