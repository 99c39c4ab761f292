// Drops this store's surplus slots. A slot must have been surplus for a while, and stores drop one at a time. An unverified re-coding is never a reason, or one forgery would make all stores drop their data.
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { IdentityId, ObjectId } from '../../lib/ids.ts';
import { releaseAfterMs } from '../../limits.ts';
import type { Platform } from '../../platform.ts';
import type { Gather } from './gather.ts';
import { falseRecoding, isTrue } from './recode.ts';
import type { Facts, Release } from './repair-plan.ts';
import type { SliceStore } from './slice-store.ts';
import type { Throttle } from './throttle.ts';

/** The delay between two stores dropping slots of one object, long enough for the first one's announcement to arrive. */
export const releaseSpacingMs = 5_000;

const retainedMax = 4_096;

export class Releases {
  /** Surplus local slots, and since when. */
  readonly #needless = new Map<ObjectId, { since: number; k: number; for: number }>();
  readonly #verified = new Set<string>();
  readonly #retained = new Set<ObjectId>();
  /** Releases run sequentially, so that their reads do not hold up repair. */
  #work: Promise<void> = Promise.resolve();
  #life = 0;

  constructor(
    private readonly platform: Platform,
    private readonly store: SliceStore,
    private readonly gather: Gather,
    private readonly throttle: Throttle,
    /** Called when an identity has signed false data. */
    private readonly lied: (identity: IdentityId, what: string) => void,
    /** The release in the current repair plan. */
    private readonly releaseOf: (facts: Facts) => Release | undefined,
  ) {}

  stop(): void {
    this.#life++;
    this.#needless.clear();
  }

  /** This tab needs the object itself, so its copy is never surplus while the page is open. */
  retain(id: ObjectId): void {
    this.#retained.delete(id);
    this.#retained.add(id);
    forgetOldest(this.#retained, retainedMax);
  }

  forget(id: ObjectId): void {
    this.#needless.delete(id);
  }

  /** Applies the plan's verdict on a local slot. @returns the ms after which to check again, if it is too early to drop */
  consider(facts: Facts, release: Release | undefined): number | undefined {
    const now = this.platform.clock.now();
    if (release === undefined || this.platform.profileRole === 'store' || this.#retained.has(facts.id)) {
      this.#needless.delete(facts.id);
      return undefined;
    }
    const { k, rank, urgent, for: other } = release;
    let needless = this.#needless.get(facts.id);
    if (needless === undefined || needless.k !== k || needless.for !== other)
      this.#needless.set(facts.id, (needless = { since: now, k, for: other }));
    const at = needless.since + (urgent ? releaseSpacingMs : releaseAfterMs) + rank * releaseSpacingMs;
    if (at > now) return at - now;
    this.#needless.delete(facts.id);
    this.#work = this.#work.then(() => this.#release(facts, k, other));
    return undefined;
  }

  /** For a re-coding that this tab has computed or verified itself. */
  knownTrue(id: ObjectId, k: number): void {
    this.#verified.add(`${id} ${k}`);
    forgetOldest(this.#verified, 1_024);
  }

  /** Drops a false re-coding and reports its author. */
  async lies(id: ObjectId, k: number): Promise<void> {
    const by = this.store.recoding(id, k)?.by;
    await this.store.dropRecoding(id, k);
    this.platform.report('warning', falseRecoding, { object: id, k, by });
    if (by !== undefined) this.lied(by, `the coding ${k} of object ${id}`);
  }

  async #release(facts: Facts, k: number, other: number): Promise<void> {
    const life = this.#life;
    if (k !== other && !(await this.#verify(facts, other))) return;
    if (life !== this.#life) return;
    const release = this.releaseOf(facts);
    if (release?.k === k && release.for === other) await this.store.release(facts.id, k);
  }

  /** The manifest needs no proof: it defines the object. */
  #isVerified({ id, k: first }: Facts, k: number): boolean {
    return k === 1 || k === first || this.#verified.has(`${id} ${k}`);
  }

  async #verify(facts: Facts, k: number): Promise<boolean> {
    if (this.#isVerified(facts, k)) return true;
    const { id } = facts;
    try {
      await this.gather.fetchRecoding(id, k);
      const manifest = this.store.manifest(id);
      const recoding = this.store.recoding(id, k);
      if (manifest === undefined || recoding === undefined) return false;
      const segmentOf = async (index: number) => {
        await this.throttle.pass(manifest.segments[index]!.size);
        return this.gather.segment(id, index);
      };
      if (await isTrue(this.platform, recoding, manifest, segmentOf)) {
        this.knownTrue(id, k);
        return true;
      }
    } catch {
      // The object is unreadable now. The next change triggers another attempt.
      return false;
    }
    await this.lies(id, k);
    return false;
  }
}
