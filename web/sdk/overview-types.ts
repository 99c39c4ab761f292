// The result of `job.overview()`.
import type { IdentityId } from '../kernel/lib/ids.ts';

/** Items [first, end) of the job that are all in the same state. */
export interface Span {
  readonly range: readonly [first: number, end: number];
  readonly state: 'committed' | 'failed' | 'claimed' | 'waiting';
  /** The identity that computed them, or whose member has claimed them; '' if that is not known. */
  readonly by: string;
}

export interface Contributor {
  readonly identity: IdentityId;
  /** Two words derived from the identity. */
  readonly name: string;
  readonly items: number;
  readonly parts: number;
  readonly tookMs: number;
}

/** Who ran what, and what is claimed now. */
export interface Overview {
  /** In ascending order, without overlaps. Items in no span are waiting. */
  readonly spans: readonly Span[];
  /** Most items first. */
  readonly contributors: readonly Contributor[];
  /** Finished items whose donors have not been fetched from other groups yet. The next call fetches more. */
  readonly unattributed?: number;
  /** Where results are checked: who gave other answers than everybody else, and how many items are computed again because only they had said so. */
  readonly caught?: readonly { readonly identity: IdentityId; readonly name: string; readonly items: number }[];
  /** Parts whose answers differ only in the last digits, as browsers do: `compare` allows for that. */
  readonly nearlyEqual?: number;
  /** Only in jobs with `redundancy`. */
  readonly checks?: {
    /** Processor time spent, over that of computing everything once; 0 while it is not known. */
    readonly price: number;
    /** Parts whose answers differ, and wait for another donor. */
    readonly disputed: number;
    /** How many intervals were repeated, and the first that ended in another state. */
    readonly intervals: number;
    readonly faults: readonly { item: number; interval: number; intervals: number; by: IdentityId; foundBy: IdentityId }[];
    /** What `compare.module` has thrown, or ''. */
    readonly problem: string;
  };
}
