// Drops this store's surplus slots. A slot must have been surplus for a while, and stores drop one
// at a time. An unverified re-coding is never a reason, or one forgery would make all stores drop
// their data.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { IdentityId, ObjectId } from '../../../../lib/ids.ts';
import { releaseAfterMs } from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import type { Scope } from '../../../../platform/runtime/scope.ts';
import type { ObjectReader } from '../read/object-reader.ts';
import { falseRecodingMessage, isRecodingCorrect } from '../coding/recoding.ts';
import type { RepairSubject, SlotRelease } from './repair-plan.ts';
import type { SliceStore } from '../store/slice-store.ts';
import type { ByteThrottle } from '../../../../platform/runtime/byte-throttle.ts';

/**
 * The delay between two stores dropping slots of one object, long enough for the first one's
 * announcement to arrive.
 */
export const releaseSpacingMs = 5_000;

const retainedMax = 4_096;

export class SurplusReleaser {
  /** Surplus local slots, and since when. */
  readonly #surplus = new Map<ObjectId, { since: number; k: number; for: number }>();
  readonly #verified = new Set<string>();
  readonly #retained = new Set<ObjectId>();
  /** Releases run sequentially, so that their reads do not hold up repair. */
  #work: Promise<void> = Promise.resolve();

  constructor(
    private readonly platform: Platform,
    private readonly scope: Scope,
    private readonly store: SliceStore,
    private readonly objectReader: ObjectReader,
    private readonly throttle: ByteThrottle,
    /** Called when an identity has signed false data. */
    private readonly onForged: (identity: IdentityId, what: string) => void,
    /** The release in the current repair plan. */
    private readonly releaseOf: (facts: RepairSubject) => SlotRelease | undefined,
  ) {}

  /** This tab needs the object itself, so its copy is never surplus while the page is open. */
  retain(id: ObjectId): void {
    this.#retained.delete(id);
    this.#retained.add(id);
    evictOldest(this.#retained, retainedMax);
  }

  untrack(id: ObjectId): void {
    this.#surplus.delete(id);
  }

  /**
   * Applies the plan's verdict on a local slot.
   * @returns the ms after which to check again, if it is too early to drop
   */
  consider(facts: RepairSubject, release: SlotRelease | undefined): number | undefined {
    const now = this.platform.clock.now();
    if (
      release === undefined ||
      this.platform.profileRole === 'store' ||
      this.#retained.has(facts.id)
    ) {
      this.#surplus.delete(facts.id);
      return undefined;
    }
    const { k, rank, urgent, for: other } = release;
    let surplus = this.#surplus.get(facts.id);
    if (surplus === undefined || surplus.k !== k || surplus.for !== other)
      this.#surplus.set(facts.id, (surplus = { since: now, k, for: other }));
    const at =
      surplus.since + (urgent ? releaseSpacingMs : releaseAfterMs) + rank * releaseSpacingMs;
    if (at > now) return at - now;
    this.#surplus.delete(facts.id);
    this.#work = this.#work.then(() => this.#release(facts, k, other));
    return undefined;
  }

  /** For a re-coding that this tab has computed or verified itself. */
  markVerified(id: ObjectId, k: number): void {
    this.#verified.add(`${id} ${k}`);
    evictOldest(this.#verified, 1_024);
  }

  /** Drops a false re-coding and reports its author. */
  async onFalseRecoding(id: ObjectId, k: number): Promise<void> {
    const by = this.store.recoding(id, k)?.by;
    await this.store.dropRecoding(id, k);
    this.platform.report('warning', falseRecodingMessage, { object: id, k, by });
    if (by !== undefined) this.onForged(by, `the coding ${k} of object ${id}`);
  }

  async #release(facts: RepairSubject, k: number, other: number): Promise<void> {
    if (k !== other && !(await this.#verify(facts, other))) return;
    if (this.scope.isClosed) return;
    const release = this.releaseOf(facts);
    if (release?.k === k && release.for === other) await this.store.release(facts.id, k);
  }

  /** The manifest needs no proof: it defines the object. */
  #isVerified({ id, k: first }: RepairSubject, k: number): boolean {
    return k === 1 || k === first || this.#verified.has(`${id} ${k}`);
  }

  async #verify(facts: RepairSubject, k: number): Promise<boolean> {
    if (this.#isVerified(facts, k)) return true;
    const { id } = facts;
    try {
      await this.objectReader.fetchRecoding(id, k);
      const manifest = this.store.manifest(id);
      const recoding = this.store.recoding(id, k);
      if (manifest === undefined || recoding === undefined) return false;
      const segmentOf = async (index: number) => {
        await this.throttle.pass(manifest.segments[index]!.size);
        return this.objectReader.segment(id, index);
      };
      if (await isRecodingCorrect(this.platform, recoding, manifest, segmentOf)) {
        this.markVerified(id, k);
        return true;
      }
    } catch {
      // The object is unreadable now. The next change triggers another attempt.
      return false;
    }
    await this.onFalseRecoding(id, k);
    return false;
  }
}
