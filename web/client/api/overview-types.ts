// The result of `job.overview()`.
import type { IdentityId } from '../../lib/ids.ts';

/** Items [first, end) of the job that are all in the same state. */
export interface Span {
  readonly range: readonly [first: number, end: number];
  readonly state: 'committed' | 'failed' | 'withdrawn' | 'claimed' | 'waiting';
  /** The identity that computed or claimed the items; '' if unknown. */
  readonly by: string;
}

export interface Contributor {
  readonly identity: IdentityId;
  /** Two words derived from the identity. */
  readonly name: string;
  readonly items: number;
  /** A lower bound once a sharded job has released results. */
  readonly parts: number;
  readonly tookMs: number;
}

/** Who ran what, and what is claimed now. */
export interface Overview {
  /** In ascending order, without overlaps. Items in no span are waiting. */
  readonly spans: readonly Span[];
  /** Most items first. */
  readonly contributors: readonly Contributor[];
  /**
   * Finished items whose donors have not been fetched from other groups yet. The next call fetches
   * more.
   */
  readonly unattributed?: number;
  /**
   * In checked jobs: the donors caught returning wrong results, and how many items are recomputed
   * because only they had computed them.
   */
  readonly caught?: readonly {
    readonly identity: IdentityId;
    readonly name: string;
    readonly items: number;
  }[];
  /**
   * How many parts have results that differ only in the last digits, as happens between browsers.
   * `compare` can allow for that.
   */
  readonly nearlyEqual?: number;
  /** Only in jobs with `redundancy`. */
  readonly checks?: {
    /** Processor time spent, relative to computing everything once; 0 while unknown. */
    readonly price: number;
    /** How many parts have conflicting results and wait for another donor. */
    readonly disputed: number;
    /**
     * How many intervals were repeated. `faults` lists the first that ended in a different state.
     */
    readonly intervals: number;
    readonly faults: readonly {
      item: number;
      interval: number;
      intervals: number;
      by: IdentityId;
      foundBy: IdentityId;
    }[];
    /** What `compare.module` has thrown, or ''. */
    readonly problem: string;
    /** Only in audited jobs: the totals of all samples so far. */
    readonly audit?: {
      /** How many items the submitter's machine has recomputed. */
      readonly sampled: number;
      /** How many of them differed from the donor's result. */
      readonly mismatches: number;
      /** How many results were discarded as a consequence, and computed again. */
      readonly voided: number;
      /** Whose results differed. They are not `caught`, because the function may be flaky. */
      readonly donors: readonly { readonly identity: IdentityId; readonly name: string }[];
    };
  };
}
