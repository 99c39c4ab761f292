// Checks S7: a tab that receives a forged slice and can detect it reports the holder, and no honest
// tab is reported.
import type { IdentityId, PeerId } from '../../../web/lib/ids.ts';
import { abbreviateId } from './queue-checker.ts';
import type { Violations } from './violations.ts';

/**
 * A holder that left before its slice was verified cannot be reported, and the last slice may
 * arrive as the run ends. Several misses are no accident.
 */
const unreportedMin = 3;

type SliceKind = 'part' | 'object';

export class ForgeryChecker {
  /** Slices that the forger served, by reader and slice. */
  readonly #served = new Set<string>();
  /**
   * Forged slices that arrived, by reader. Parts and objects are tracked separately, because
   * reporting one does not report the other.
   */
  readonly #received = {
    part: new Map<PeerId, Set<string>>(),
    object: new Map<PeerId, Set<string>>(),
  };
  readonly #granted = new Set<string>();
  readonly #reporters = { part: new Set<PeerId>(), object: new Set<PeerId>() };

  constructor(
    private readonly violations: Violations,
    /** The forger of this run, if any. */
    private readonly forger: IdentityId | undefined,
    /**
     * Identities whose messages are corrupted. Readers of their slices are bound to report them.
     * And a holder cannot verify a slice of a part, so it may serve a corrupt one and be reported
     * as its source.
     */
    private readonly garbled: ReadonlySet<IdentityId>,
  ) {}

  /** The forger sent a slice to `reader`. It may not arrive. */
  served(reader: PeerId, what: string): void {
    this.#served.add(`${reader} ${what}`);
  }

  /** `peer` sent this slice to `reader`. */
  received(reader: PeerId, peer: PeerId | 'self' | 'group' | undefined, what: string): void {
    const forgerAnswered =
      this.forger !== undefined && peer?.startsWith(this.forger.slice(0, 32)) === true;
    if (forgerAnswered && this.#served.has(`${reader} ${what}`))
      this.#reached('object', reader, what);
  }

  /** The forger granted a part to `reader`, with a forged slice. */
  granted(reader: PeerId, peer: PeerId | undefined, record: string): void {
    if (
      this.forger !== undefined &&
      peer?.startsWith(this.forger.slice(0, 32)) === true &&
      peer !== reader
    )
      this.#granted.add(`${reader} ${record}`);
  }

  /** `reader` owns the part, so it has decoded it from other slices and can detect the forgery. */
  owned(reader: PeerId, record: string): void {
    if (this.#granted.has(`${reader} ${record}`)) this.#reached('part', reader, record);
  }

  reported(by: PeerId, identities: readonly IdentityId[], sliceOf: SliceKind): void {
    for (const identity of identities) {
      if (identity === this.forger) this.#reporters[sliceOf].add(by);
      else if (!this.garbled.has(identity) && (sliceOf === 'object' || this.garbled.size === 0))
        this.violations.add(
          'S7',
          `${abbreviateId(by)} reported honest ${identity.slice(0, 8)} as a forger`,
        );
    }
  }

  finish(isLive: (peer: PeerId) => boolean): void {
    for (const sliceOf of ['part', 'object'] as const)
      for (const [reader, slices] of this.#received[sliceOf])
        if (isLive(reader) && !this.#reporters[sliceOf].has(reader) && slices.size >= unreportedMin)
          this.violations.add(
            'S7',
            `${abbreviateId(reader)} received ${slices.size} forged slices of ${sliceOf}s, of ${abbreviateId([...slices][0]!)} and others, but reported no forger`,
          );
  }

  #reached(sliceOf: SliceKind, reader: PeerId, what: string): void {
    const received = this.#received[sliceOf];
    received.set(reader, (received.get(reader) ?? new Set()).add(what));
  }
}
