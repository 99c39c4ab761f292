// How much a store uses, and how much it may use: the person's limit, and what the browser allows.
import { failure, type Outcome } from '../../lib/outcome.ts';
import type { Storage } from '../../platform.ts';

/** Until the person's limit is known. */
export const allowedBytesDefault = 512 * 1024 * 1024;
/** The share of the browser's quota that is left alone. Near the limit, browsers fail writes in ways that are hard to recognise. */
const hostReserveShare = 0.1;
/** When the browser has given less than it said, how much more is tried at each look. */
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
  /** What the browser has really given, whatever it estimates. */
  #provenBytes = Infinity;
  /** What the browser said when it last refused a write. */
  #refusal = '';
  /** What there was no room for last time. It may fit by now, without anybody having asked again. */
  #lackedBytes = 0;

  constructor(
    private readonly storage: Storage,
    private readonly changed: () => void,
  ) {}

  /** Sets the person's limit. */
  limit(bytes: number): void {
    this.#limitBytes = bytes;
    this.changed();
  }

  took(bytes: number): void {
    this.#usedBytes += bytes;
  }

  /** Replaces the reservation, in which `usedBytes` count in any case. Returns how much of `wantedBytes` fits. */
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

  /** There is no room for this many bytes; Infinity if their size is not the reason. */
  full(bytes: number): Outcome<void> {
    this.#lackedBytes = bytes;
    this.changed();
    return failure('storage', this.#fullMessage());
  }

  /**
   * The browser had no room for this many bytes. So what is stored now is taken as the most it will give, until later looks raise that bit
   * by bit.
   */
  shrink(pendingBytes: number): void {
    this.#provenBytes = Math.min(this.#provenBytes, this.#usedBytes - pendingBytes);
  }

  /** What was written did fit, so a little more may fit too. */
  fitted(): void {
    if (this.#usedBytes > this.#provenBytes) this.#provenBytes = this.#usedBytes + growBytes;
  }

  /** '' once a write has succeeded again. */
  refused(message: string): void {
    const next = message.slice(0, 300);
    if (next === this.#refusal) return;
    this.#refusal = next;
    this.changed();
  }

  /** Everything is gone, for the reason in `message`. */
  empty(message: string): void {
    this.#usedBytes = this.#reservedBytes = this.#hostBytes = 0;
    this.#lackedBytes = 0;
    this.#refusal = message;
  }

  /** Looks again at what the browser allows, and raises bit by bit what it was last seen to give. */
  async look(): Promise<void> {
    const { quotaBytes, usedBytes } = await this.storage.estimate();
    // No quota means that the browser does not say, not that there is no room.
    if (quotaBytes > 0) this.#hostBytes = Math.max(0, quotaBytes * (1 - hostReserveShare) - Math.max(0, usedBytes - this.#usedBytes));
    this.#provenBytes += growBytes;
  }

  #allowed(): number {
    return Math.min(this.#limitBytes, this.#hostBytes, this.#provenBytes);
  }

  #fullMessage(): string {
    return `The ${Math.floor(this.#allowed() / MiB)} MiB that Lull may store here are full.`;
  }
}
