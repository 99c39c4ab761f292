// Accounts a store's usage against its quota: the lower of the user's limit and what the browser
// allows.
import { failure, type Outcome } from '../../../../lib/outcome.ts';
import type { Storage } from '../../../../platform/ports.ts';

/** Applies until the user's limit is known. */
export const allowedBytesDefault = 512 * 1024 * 1024;
/**
 * The share of the browser's quota that stays unused. Near the limit, browsers fail writes in ways
 * that are hard to recognise.
 */
const hostReserveShare = 0.1;
/**
 * After the browser has granted less than its estimate, each refresh raises the observed limit by
 * this much.
 */
const growBytes = 4 * 1024 * 1024;
const MiB = 1024 * 1024;

export interface QuotaUsage {
  readonly usedBytes: number;
  readonly allowedBytes: number;
  readonly problem: string;
}

export class StorageQuota {
  #usedBytes = 0;
  /** The part of `#usedBytes` that is set aside for data outside the store. */
  #reservedBytes = 0;
  readonly #reservations = new Map<string, number>();
  #limitBytes = allowedBytesDefault;
  #hostBytes = Infinity;
  /** The limit observed from failed writes, whatever the browser estimates. */
  #observedLimitBytes = Infinity;
  /** The error of the last write, if it failed. */
  #refusal = '';
  /**
   * The size of the last write that did not fit. The store is reported as full only while it still
   * would not.
   */
  #rejectedBytes = 0;

  constructor(
    private readonly storage: Storage,
    private readonly changed: () => void,
  ) {}

  /** Sets the user's limit. */
  limit(bytes: number): void {
    this.#limitBytes = bytes;
    this.changed();
  }

  get reservedBytes(): number {
    return this.#reservedBytes;
  }

  addUsed(bytes: number): void {
    this.#usedBytes += bytes;
  }

  /**
   * Replaces a holder's reservation, in which `usedBytes` count in any case. Returns how much of
   * `requestedBytes` fits.
   */
  async reserve(
    holder: string,
    usedBytes: number,
    requestedBytes: number,
    evict: (bytes: number) => Promise<unknown>,
  ): Promise<number> {
    const held = () => this.#reservations.get(holder) ?? 0;
    const available = () => Math.max(0, this.#allowed() - this.#usedBytes + held());
    if (requestedBytes > available()) await evict(requestedBytes - held());
    const granted = Math.min(requestedBytes, available());
    const change = Math.max(usedBytes, granted) - held();
    this.#reservations.set(holder, held() + change);
    this.#reservedBytes += change;
    this.#usedBytes += change;
    if (change !== 0) this.changed();
    return granted;
  }

  usage(): QuotaUsage {
    const allowedBytes = this.#allowed();
    const isFull = this.#rejectedBytes > 0 && this.#usedBytes + this.#rejectedBytes > allowedBytes;
    return {
      usedBytes: this.#usedBytes,
      allowedBytes,
      problem: isFull ? this.#fullMessage() : this.#refusal,
    };
  }

  /** How many bytes must be dropped before `bytes` more fit; 0 or less if they fit. */
  shortfall(bytes: number): number {
    const lacking = this.#usedBytes + bytes - this.#allowed();
    if (lacking <= 0) this.#rejectedBytes = 0;
    return lacking;
  }

  /**
   * Records that `bytes` did not fit, and returns the fault. Pass Infinity if their size is not the
   * reason.
   */
  reportFull(bytes: number): Outcome<void> {
    this.#rejectedBytes = bytes;
    this.changed();
    return failure('storage', this.#fullMessage());
  }

  /**
   * The browser rejected a write for lack of space, so the current usage becomes the limit until
   * refreshes raise it.
   */
  shrink(pendingBytes: number): void {
    this.#observedLimitBytes = Math.min(this.#observedLimitBytes, this.#usedBytes - pendingBytes);
  }

  /** A write succeeded, so a little more may fit too. */
  onWritten(): void {
    if (this.#usedBytes > this.#observedLimitBytes)
      this.#observedLimitBytes = this.#usedBytes + growBytes;
  }

  /** Pass '' once a write has succeeded again. */
  setError(message: string): void {
    const next = message.slice(0, 300);
    if (next === this.#refusal) return;
    this.#refusal = next;
    this.changed();
  }

  /** All data is gone, for the reason in `message`. */
  onCleared(message: string): void {
    this.#usedBytes = this.#reservedBytes = this.#hostBytes = 0;
    this.#reservations.clear();
    this.#rejectedBytes = 0;
    this.#refusal = message;
  }

  /** Reads the browser's estimate again, and gradually raises the observed limit. */
  async refresh(): Promise<void> {
    const { quotaBytes, usedBytes, refusesWrites } = await this.storage.estimate();
    // No write may come to show that the disk has room again.
    if (refusesWrites === false) this.setError('');
    // A quota of 0 means unknown, not full.
    if (quotaBytes > 0)
      this.#hostBytes = Math.max(
        0,
        quotaBytes * (1 - hostReserveShare) - Math.max(0, usedBytes - this.#usedBytes),
      );
    this.#observedLimitBytes += growBytes;
  }

  #allowed(): number {
    return Math.min(this.#limitBytes, this.#hostBytes, this.#observedLimitBytes);
  }

  #fullMessage(): string {
    return `Storage is full: Lull may use ${Math.floor(this.#allowed() / MiB)} MiB here.`;
  }
}
