// Accounts a store's usage against its quota: the lower of the user's limit and what the browser allows.
import { failure, type Outcome } from '../../lib/outcome.ts';
import type { Storage } from '../../platform.ts';

/** Applies until the user's limit is known. */
export const allowedBytesDefault = 512 * 1024 * 1024;
/** The share of the browser's quota that stays unused. Near the limit, browsers fail writes in ways that are hard to recognise. */
const hostReserveShare = 0.1;
/** After the browser has granted less than its estimate, each refresh raises the observed limit by this much. */
const growBytes = 4 * 1024 * 1024;
const MiB = 1024 * 1024;

export interface Usage {
  readonly usedBytes: number;
  readonly allowedBytes: number;
  readonly problem: string;
}

export class Room {
  #usedBytes = 0;
  /** The part of `#usedBytes` that is set aside for data outside the store. */
  #reservedBytes = 0;
  #limitBytes = allowedBytesDefault;
  #hostBytes = Infinity;
  /** The limit observed from failed writes, whatever the browser estimates. */
  #provenBytes = Infinity;
  /** The error of the last write, if it failed. */
  #refusal = '';
  /** The size of the last write that did not fit. The store is reported as full only while it still would not. */
  #lackedBytes = 0;

  constructor(
    private readonly storage: Storage,
    private readonly changed: () => void,
  ) {}

  /** Sets the user's limit. */
  limit(bytes: number): void {
    this.#limitBytes = bytes;
    this.changed();
  }

  took(bytes: number): void {
    this.#usedBytes += bytes;
  }

  /** Replaces the reservation, in which `usedBytes` count in any case. Returns how much of `requestedBytes` fits. */
  async reserve(usedBytes: number, wantedBytes: number, makeRoom: (bytes: number) => Promise<unknown>): Promise<number> {
    const available = () => Math.max(0, this.#allowed() - this.#usedBytes + this.#reservedBytes);
    if (wantedBytes > available()) await makeRoom(wantedBytes - this.#reservedBytes);
    const granted = Math.min(wantedBytes, available());
    const change = Math.max(usedBytes, granted) - this.#reservedBytes;
    this.#reservedBytes += change;
    this.#usedBytes += change;
    if (change !== 0) this.changed();
    return granted;
  }

  usage(): Usage {
    const allowedBytes = this.#allowed();
    const isFull = this.#lackedBytes > 0 && this.#usedBytes + this.#lackedBytes > allowedBytes;
    return { usedBytes: this.#usedBytes, allowedBytes, problem: isFull ? this.#fullMessage() : this.#refusal };
  }

  /** How many bytes must be dropped before `bytes` more fit; 0 or less if they fit. */
  lacking(bytes: number): number {
    const lacking = this.#usedBytes + bytes - this.#allowed();
    if (lacking <= 0) this.#lackedBytes = 0;
    return lacking;
  }

  /** Records that `bytes` did not fit, and returns the fault. Pass Infinity if their size is not the reason. */
  full(bytes: number): Outcome<void> {
    this.#lackedBytes = bytes;
    this.changed();
    return failure('storage', this.#fullMessage());
  }

  /** The browser rejected a write for lack of space, so the current usage becomes the limit until refreshes raise it. */
  shrink(pendingBytes: number): void {
    this.#provenBytes = Math.min(this.#provenBytes, this.#usedBytes - pendingBytes);
  }

  /** A write succeeded, so a little more may fit too. */
  fitted(): void {
    if (this.#usedBytes > this.#provenBytes) this.#provenBytes = this.#usedBytes + growBytes;
  }

  /** Pass '' once a write has succeeded again. */
  refused(message: string): void {
    const next = message.slice(0, 300);
    if (next === this.#refusal) return;
    this.#refusal = next;
    this.changed();
  }

  /** All data is gone, for the reason in `message`. */
  empty(message: string): void {
    this.#usedBytes = this.#reservedBytes = this.#hostBytes = 0;
    this.#lackedBytes = 0;
    this.#refusal = message;
  }

  /** Reads the browser's estimate again, and gradually raises the observed limit. */
  async look(): Promise<void> {
    const { quotaBytes, usedBytes } = await this.storage.estimate();
    // A quota of 0 means unknown, not full.
    if (quotaBytes > 0) this.#hostBytes = Math.max(0, quotaBytes * (1 - hostReserveShare) - Math.max(0, usedBytes - this.#usedBytes));
    this.#provenBytes += growBytes;
  }

  #allowed(): number {
    return Math.min(this.#limitBytes, this.#hostBytes, this.#provenBytes);
  }

  #fullMessage(): string {
    return `Storage is full: Lull may use ${Math.floor(this.#allowed() / MiB)} MiB here.`;
  }
}
