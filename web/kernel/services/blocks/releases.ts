// Drops slots that this store holds for nothing. That must have been so for a while, only one store drops at a time, and an unchecked
// document is never the reason, because then one lie would make everybody drop data at once.
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { IdentityId, ObjectId } from '../../lib/ids.ts';
import { releaseAfterMs } from '../../limits.ts';
import type { Platform } from '../../platform.ts';
import type { Gather } from './gather.ts';
import { falseRecoding, isTrue } from './recode.ts';
import type { Facts, Release } from './repair-plan.ts';
import type { SliceStore } from './slice-store.ts';
import type { Throttle } from './throttle.ts';

/** The pause between two stores that drop the same thing: by then the first one's announcement must have arrived. */
export const releaseSpacingMs = 5_000;

const retainedMax = 4_096;

export class Releases {
  /** Slots here that are held for nothing, and since when. */
  readonly #needless = new Map<ObjectId, { since: number; k: number; for: number }>();
  readonly #verified = new Set<string>();
  readonly #retained = new Set<ObjectId>();
  /** One after the other, so that reading for this does not hold up repair. */
  #work: Promise<void> = Promise.resolve();
  #life = 0;

  constructor(
    private readonly platform: Platform,
    private readonly store: SliceStore,
    private readonly gather: Gather,
    private readonly throttle: Throttle,
    /** Called when somebody has signed something false. */
    private readonly lied: (identity: IdentityId, what: string) => void,
    /** What the plan says now. */
    private readonly releaseOf: (facts: Facts) => Release | undefined,
  ) {}

  stop(): void {
    this.#life++;
    this.#needless.clear();
  }

  /** This tab needs the object itself, so the copies of others do not replace its own while the page is open. */
  retain(id: ObjectId): void {
    this.#retained.delete(id);
    this.#retained.add(id);
    forgetOldest(this.#retained, retainedMax);
  }

  forget(id: ObjectId): void {
    this.#needless.delete(id);
  }

  /** Takes what the plan says about a slot here. @returns the ms after which to look again, if it is too early */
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

  /** This tab made the document of this coding itself. */
  knownTrue(id: ObjectId, k: number): void {
    this.#verified.add(`${id} ${k}`);
    forgetOldest(this.#verified, 1_024);
  }

  /** A re-coding turned out to be false: it is dropped, and its author named. */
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
      // It cannot be read now. The next change brings it up again.
      return false;
    }
    await this.lies(id, k);
    return false;
  }
}
