// The messages between a page of another origin (connect.ts) and the site's /embed frame
// (web/client/embed/).
//
//   page                                   /embed, in a hidden frame
//    |  <-- window message: 'up'                |   any origin may read it
//    |  --- window message: 'open', a port -->  |   its origin identifies the embedder
//    |  <== 'up' or 'refused'                   |   all later messages use the port
//    |  === 'call', 'open', 'pull', ... ==>     |
//    |  <== 'answer', 'fault', 'results', 'state', ...
//
// Values travel by structured clone. The site does not trust the page:
// web/client/embed/request-schemas.ts validates every message.
import type { JobMethod } from '../../api/job-methods.ts';
import type { AppInfo } from '../../api/app-types.ts';
import type { LullErrorCode } from '../errors.ts';
import type {
  GroupInfo,
  Lull,
  Metrics,
  PeerInfo,
  JobSnapshot,
  Result,
  StreamOptions,
} from '../../api/types.ts';
import type { UserRequest } from '../../../protocol/contracts/kernel.ts';
import type { HandlerReply } from '../services/service-backend.ts';

/** Rises with every change to these messages or to the methods that they call. */
export const portVersion = 2;

/** Limits on concurrent calls and result streams. Further ones queue in the page. */
export const concurrentCallsMax = 256;
export const concurrentStreamsMax = 64;
/** Longer lists are split over several messages. */
export const valuesPerMessageMax = 5_000;
export const resultsPerPullMax = 512;
export const pingEveryMs = 10_000;
/** After this many unanswered pings the host counts as gone. */
export const pingsMissedMax = 3;

export type WindowMessage =
  | { readonly lull: 'up'; readonly version: number }
  /**
   * `identity`: a secret of 64 hex digits, or null for the embedding site's own identity.
   * `network`: the key of a private network, also 64 hex digits, or null for the public one.
   */
  | {
      readonly lull: 'open';
      readonly version: number;
      readonly identity: string | null;
      readonly network: string | null;
      /** A job's id. The port then takes no calls, and sends only that job's `ProgressReport`. */
      readonly progressOf?: string;
    };

/** All that a page learns about a job that is not its own. */
export type ProgressReport =
  | {
      readonly t: 'progress';
      readonly state: 'running' | 'waiting' | 'paused' | 'done' | 'failed' | 'cancelled';
      readonly done: number;
      readonly failed: number;
      readonly items: number;
      readonly etaSeconds: number | null;
    }
  /** 'missing': peers are online, but none has the job or knows what became of it. */
  | { readonly t: 'gone' | 'missing' | 'unreachable' };

/** The page's own number for a job that this connection started; the job's id for any other. */
export type JobKey = number | string;

/** Replaces `{ items }`: refers to a list that was sent ahead in batches. */
export interface SentList {
  readonly list: number;
}

/**
 * The methods of jobs and apps are in web/client/api. An app's method is sent as 'app', with the
 * app, the method and its arguments.
 */
export const netMethods = [
  'analyze',
  'start',
  'values',
  'find',
  'put',
  'get',
  'deleteFile',
  'isSoleCopy',
  'storage',
  'usage',
  'host',
  'app',
  'findApps',
  'findJobs',
  'exportIdentity',
  'findPeers',
  'roster',
  'services',
  'request',
  'serve',
  'removeService',
] as const;
export type NetMethod = (typeof netMethods)[number];

export type ToHost =
  /** `job` is null for the methods of the network. */
  | {
      readonly t: 'call';
      readonly id: number;
      readonly method: JobMethod | NetMethod;
      readonly job: JobKey | null;
      readonly args: readonly unknown[];
    }
  | { readonly t: 'abort'; readonly id: number }
  | ({ readonly t: 'open'; readonly id: number; readonly job: JobKey } & Required<StreamOptions>)
  /**
   * Requests the next results of an open stream: at most `max`, and at least one unless the stream
   * has ended.
   */
  | { readonly t: 'pull'; readonly id: number; readonly max: number }
  | { readonly t: 'shut'; readonly id: number }
  /** The job has subscribers, so the host should also report how many of its items are running. */
  | { readonly t: 'watch'; readonly job: JobKey; readonly on: boolean }
  | { readonly t: 'reply'; readonly id: number; readonly reply: HandlerReply }
  | { readonly t: 'ping'; readonly n: number };

export interface WireFault {
  readonly code: LullErrorCode;
  readonly message: string;
}

export interface SentJob extends JobSnapshot {
  /** The number of a job that this connection started. */
  readonly key: number | null;
  /** Whether `jobs()` has it. */
  readonly isListed: boolean;
  /** Only in the first snapshot of a job. */
  readonly args?: unknown;
}

/** A delta: has only the fields that changed since the last update. */
export interface StateUpdate {
  readonly self?: Lull['self'];
  readonly peers?: readonly PeerInfo[];
  readonly groups?: readonly GroupInfo[];
  readonly metrics?: Metrics;
  readonly apps?: readonly AppInfo[];
  readonly jobs?: readonly SentJob[];
}

export type ToPage =
  /** `kept`: the identity outlives this visit. */
  | { readonly t: 'up'; readonly kept: boolean; readonly state: StateUpdate }
  | { readonly t: 'refused'; readonly fault: WireFault }
  | { readonly t: 'answer'; readonly id: number; readonly value: unknown }
  | { readonly t: 'fault'; readonly id: number; readonly fault: WireFault }
  | {
      readonly t: 'results';
      readonly id: number;
      readonly results: readonly Result[];
      readonly over: boolean;
    }
  | { readonly t: 'progress'; readonly id: number; readonly done: number; readonly all: number }
  | { readonly t: 'status'; readonly id: number; readonly sentence: string }
  | { readonly t: 'state'; readonly state: StateUpdate }
  /** For a service of the page, which sends a 'reply'. */
  | {
      readonly t: 'request';
      readonly id: number;
      readonly service: number;
      readonly request: UserRequest;
    }
  | { readonly t: 'pong'; readonly n: number };
