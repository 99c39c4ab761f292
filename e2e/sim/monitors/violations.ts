// Collects invariant violations. The run continues after one; the first is the one to investigate.
import type { SimEventHash } from './event-hash.ts';

/** Defined in docs/internals/architecture.md, "Invariants". */
export type Invariant =
  | 'S1'
  | 'S2'
  | 'S3'
  | 'S4'
  | 'S5'
  | 'S6'
  | 'S7'
  | 'S8'
  | 'S9'
  | 'S10'
  | 'S11'
  | 'S12'
  | 'S13'
  | 'S14'
  | 'S17'
  | 'L';

export interface Violation {
  readonly invariant: Invariant;
  readonly atMs: number;
  readonly what: string;
}

/** One bug often causes many violations. */
const violationsMax = 50;

export class Violations {
  readonly list: Violation[] = [];
  /** Invariants that this run's jobs do not promise. */
  readonly waived = new Set<Invariant>();

  constructor(
    private readonly log: SimEventHash,
    private readonly now: () => number,
  ) {}

  add(invariant: Invariant, what: string): void {
    if (this.waived.has(invariant)) return;
    const atMs = Math.round(this.now());
    this.log.note(`${atMs} VIOLATION ${invariant} ${what}`);
    if (this.list.length < violationsMax) this.list.push({ invariant, atMs, what });
  }
}
