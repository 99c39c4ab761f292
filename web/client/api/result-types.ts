// The public types of an item's result.

/**
 * What the item threw, as plain data. It also has the error's other fields, as far as they are
 * plain data and fit into 16 KiB.
 */
export interface ItemFailure {
  readonly message: string;
  readonly name: string;
  readonly stack: string;
  readonly input: unknown;
  readonly code?: unknown;
  /** An error is described like a failure, without `input`. */
  readonly cause?: unknown;
  /** An AggregateError lists its errors here. */
  readonly errors?: unknown;
  readonly [field: string]: unknown;
}

interface Outcome {
  readonly index: number;
  readonly by: readonly string[];
  /**
   * Only in jobs with `redundancy`. 'agreed': all donors in `by` got this result. 'trusted': one
   * donor with a good record did. 'intervals': another donor repeated samples of it. 'audited': a
   * random sample of the results passed on the submitter's machine. 'pending': checks that may
   * replace it are outstanding. 'disputed': all donors got different results.
   */
  readonly checked?: 'agreed' | 'trusted' | 'intervals' | 'audited' | 'pending' | 'disputed';
  readonly tookMs: number;
  /**
   * What `task.log` and `console` wrote while the item ran, one entry per line. Absent if nothing
   * was written.
   */
  readonly logs?: readonly string[];
}
export type Result<Value = unknown> =
  | (Outcome & { readonly value: Value })
  /** An item that has failed permanently. Reading its `value` throws an ItemError. */
  | (Outcome & { readonly error: ItemFailure });
