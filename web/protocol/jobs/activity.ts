// What a job is doing, as data. The ledger reports what follows from the job's events, and the SDK
// adds what only its page knows. `describeActivity` turns it into a message.

export interface Transfer {
  readonly doneBytes: number;
  readonly totalBytes: number;
  /** 0 while it is not known. */
  readonly bytesPerSecond: number;
}

/** Of results, unless `what` is given. Their total is an estimate, for those that exist so far. */
export interface Download extends Transfer {
  readonly what?: 'packages';
  /** The job may still add results, so the total may grow. */
  readonly isPartial?: boolean;
}

/** What a donor downloads before it can compute a job's first item. */
export interface Loading extends Transfer {
  readonly what: 'runtime' | 'packages' | 'files';
}

/** One worker of a job needs more memory than a donor allows. */
export interface MemoryShortfall {
  readonly neededMiB: number;
  readonly allowedMiB: number;
}

/** Why a job cannot advance. It continues by itself once the cause is gone. */
export type WaitCause =
  | { readonly cause: 'no-donor' | 'no-idle-donor' | 'no-server' | 'no-storage' | 'no-ledger' }
  /** There are donors, but none runs the job. */
  | {
      readonly cause: 'unclaimed';
      readonly constraints: readonly string[];
      readonly memory?: MemoryShortfall;
    }
  | { readonly cause: 'too-few-donors'; readonly quorum: number; readonly largestGroup: number }
  /** The named group does not respond. */
  | { readonly cause: 'silent-home' | 'silent-leaseholder'; readonly group: string }
  | { readonly cause: 'refused' | 'ledger-full'; readonly message: string }
  /** Other peers are online, but no route leads to them. The message is the remedy. */
  | { readonly cause: 'unreachable'; readonly message: string }
  /** Like 'offline-results', for a job that full stores may remove. */
  | { readonly cause: 'evictable-results' }
  /** The job is attached to a program that sends no heartbeats, and is paused meanwhile. */
  | { readonly cause: 'no-caller' }
  /** The job, or an append to it, is still being stored. */
  | { readonly cause: 'slow-submission' }
  | { readonly cause: 'last-checks' | 'audit' | 'offline-results' | OutdatedCause };

/** Why a running tab or program no longer meets the site's other peers. */
export type OutdatedCause = 'site-upgraded' | 'link-replaced';

/** Why donors' results differ, if the job's function is not to blame. */
export type Disagreement =
  | { readonly cause: 'rounding' }
  | { readonly cause: 'comparator'; readonly message: string };

/** What slows a job that still advances. */
export type DelayCause =
  | Disagreement
  | { readonly cause: 'tie' | 'ledger-share' }
  | { readonly cause: 'item-timeout'; readonly item: number; readonly itemMs: number }
  | {
      readonly cause: 'interruptions';
      readonly item: number;
      readonly times: number;
      readonly ranMs: number;
    }
  | { readonly cause: 'no-checkpoints'; readonly message: string };

export type FailureCause =
  | { readonly cause: 'submission' | 'refused' | 'unloadable'; readonly message: string }
  | { readonly cause: 'failed-items'; readonly failed: number; readonly failuresMax: number }
  | { readonly cause: 'time-limit'; readonly totalMs: number }
  | {
      readonly cause: 'nondeterminism';
      readonly items: number;
      readonly disagreement: Disagreement | null;
    }
  | { readonly cause: 'audit-mismatch'; readonly times: number; readonly item: number | undefined };

/** Later versions may add kinds and causes. */
export type JobActivity =
  | { readonly kind: 'preparing'; readonly message: string }
  /** `isBehind`: donors ask for the data faster than it can be sent. */
  | ({ readonly kind: 'uploading'; readonly isBehind: boolean } & Transfer)
  | ({ readonly kind: 'downloading' } & Download)
  /** No donor computes yet. This is the progress of the one that is furthest. */
  | ({ readonly kind: 'loading' } & Loading)
  | { readonly kind: 'running' | 'awaiting-input' | 'auditing' | 'paused' | 'ended' }
  | ({ readonly kind: 'delayed' } & DelayCause)
  | ({ readonly kind: 'waiting' } & WaitCause)
  | ({ readonly kind: 'failed' } & FailureCause)
  /** Another tab closed the job before an append of this one counted. */
  | { readonly kind: 'input-lost' }
  /** `suspended`: by the operator. `unknown`: the connection has ended. */
  | { readonly kind: 'suspended' | 'removed' | 'unknown'; readonly message: string };

/** A donor's page shows this too. */
export const noStorageMessage =
  'Waiting for storage: no donor has taken the results yet. If this lasts, their stores are full. Delete jobs or files on the Jobs and Data pages or with "lull delete", add a donor, or raise a storage limit or quota.';

interface HasActivity {
  readonly activity: JobActivity;
}

export const isWaitingFor = ({ activity }: HasActivity, ...causes: WaitCause['cause'][]): boolean =>
  activity.kind === 'waiting' && causes.includes(activity.cause);

export const isTransferring = ({ activity: { kind } }: HasActivity): boolean =>
  kind === 'uploading' || kind === 'downloading' || kind === 'loading';
