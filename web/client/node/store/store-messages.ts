// The messages between a command and its store process. The command sends one task, and may then
// send 'stop'.
import type { Site } from '../../../adapters/server/site-config.ts';
import type { LullError } from '../../sdk/errors.ts';
import type { JobAlert } from '../../api/job-alerts.ts';
import type { SiteAddress } from '../site.ts';
import type { DueJob } from './due-renewals.ts';
import type { StoreProblem, StoreStatus } from './store-status.ts';

export interface ServeTask {
  readonly kind: 'serve';
  readonly folder: string;
  readonly address: Omit<SiteAddress, 'proxy'> & { readonly proxy: string | undefined };
  readonly site: Site;
  readonly quotaMiB: number;
  /** The store sends no alerts without this. */
  readonly alertsFor?: ReportedOwners | undefined;
}

/** The identities whose jobs cause alerts. */
export type ReportedOwners = 'all' | readonly string[];

export interface StoreAlert {
  readonly kind: JobAlert['kind'];
  readonly job: string;
  /** The name and the detail may contain anybody's words. */
  readonly name: string;
  readonly detail: string;
}

export type StoreTask =
  | ServeTask
  | { readonly kind: 'copy'; readonly from: string; readonly to: string }
  /** Is refused if a store is using the folder. */
  | { readonly kind: 'probe'; readonly folder: string };

export interface ChosenName {
  readonly identity: string;
  readonly name: string;
}

export type StoreEvent =
  /** The whole database has been read. */
  | { readonly kind: 'opened' }
  | { readonly kind: 'joined'; readonly name: string; readonly identity: string }
  /** These are all the display names that the store has learned. */
  | { readonly kind: 'names'; readonly names: readonly ChosenName[] }
  | { readonly kind: 'alert'; readonly alert: StoreAlert }
  /** These running jobs are due to be extended by their submitters. */
  | { readonly kind: 'due'; readonly jobs: readonly DueJob[] }
  | { readonly kind: 'status'; readonly status: StoreStatus }
  | { readonly kind: 'warning'; readonly message: string };

export type StoreFailure =
  | { readonly kind: 'refused'; readonly code: LullError['code']; readonly message: string }
  | { readonly kind: 'failed'; readonly state: StoreProblem; readonly reason: string };
