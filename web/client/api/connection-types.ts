// The public types of connect(): its options, and the connection that it returns.
import type { AutoClosing } from './disposable.ts';
import type { Lull } from './types.ts';

export interface ConnectOptions {
  /**
   * A secret from `exportIdentity`, to use instead of the embedding site's identity. It is not
   * stored, so pass it each time.
   */
  readonly identity?: string;
  /** Aborts the attempt to connect. Has no effect on an established connection. */
  readonly signal?: AbortSignal;
  /** How long to wait for the site to respond. Default: 20 000. */
  readonly timeoutMs?: number;
}

/**
 * A connection to the network of a site, from a page of any origin. `donate` rejects with code
 * 'refused': a page that embeds Lull may submit and read jobs of its own identity, host and call
 * apps, use and register services, and nothing else.
 */
export interface Net extends Lull, AutoClosing {
  /** The site's origin. */
  readonly site: string;
  /**
   * Whether the identity, and so its jobs, outlive this visit. False if the browser gives embedded
   * pages no persistent storage, as Safari does: save `exportIdentity()` then.
   */
  readonly kept: boolean;
  /**
   * The secret of this identity, 64 hex digits. Anybody who has it controls the identity's jobs.
   */
  exportIdentity(): Promise<string>;
  /**
   * Ends the connection. Submitted jobs keep running; pending calls reject with code 'aborted'. In a
   * page, `connect` shares one connection, so it ends for all who have received it. `await using`
   * leaves it open until its last user is done.
   */
  close(): void;
}

/** The jobs and files that no other peer stores yet. */
export interface SoleCopyIds {
  readonly jobs: readonly string[];
  readonly files: readonly string[];
}
