// Batches this tab's hints about its claims into small messages for all members.
import type { RecordId } from '../../../../lib/ids.ts';
import type { Clock } from '../../../../platform/ports.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';

const hintDelayMs = 20;
/** Members also learn from the decided items that a part has ended, so this hint can wait. */
const endedDelayMs = 500;
const perMessageMax = 64;

export interface HintMessage {
  readonly owned: RecordId[];
  readonly released: RecordId[];
  readonly ended: RecordId[];
}

export interface ClaimHints {
  owned(id: RecordId): void;
  released(id: RecordId): void;
  ended(id: RecordId): void;
}

export class HintBatcher implements ClaimHints {
  readonly #pending = new Map<RecordId, keyof HintMessage>();
  readonly #timer: Timer;

  constructor(
    clock: Clock,
    private readonly send: (message: HintMessage) => void,
  ) {
    this.#timer = new Timer(clock, () => this.#flush());
  }

  owned(id: RecordId): void {
    this.#enqueue(id, 'owned');
  }
  released(id: RecordId): void {
    this.#enqueue(id, 'released');
  }
  ended(id: RecordId): void {
    this.#enqueue(id, 'ended');
  }

  /** Discards the unsent hint about a record. */
  withhold(id: RecordId): void {
    this.#pending.delete(id);
  }

  /** Only the latest hint about a record is sent. */
  #enqueue(id: RecordId, what: keyof HintMessage): void {
    this.#pending.set(id, what);
    this.#timer.startWithin(what === 'ended' ? endedDelayMs : hintDelayMs);
  }

  #flush(): void {
    const pending = [...this.#pending];
    this.#pending.clear();
    for (let i = 0; i < pending.length; i += perMessageMax) {
      const message: HintMessage = { owned: [], released: [], ended: [] };
      for (const [record, kind] of pending.slice(i, i + perMessageMax)) message[kind].push(record);
      this.send(message);
    }
  }
}
