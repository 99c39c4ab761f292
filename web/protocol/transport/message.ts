// The messages between services, within one tab or across tabs.
import type { Outcome } from '../../lib/outcome.ts';
import type { Uri } from './uri.ts';
import { requestVerbs } from './request-verbs.ts';

/** The DSSP verbs. */
export const verbs = [...requestVerbs, 'subscribe', 'unsubscribe'] as const;
export type Verb = (typeof verbs)[number];

/**
 * A buffer listed in the header. The body refers to it by `index`, and its `bytes` travel on the
 * data plane.
 */
export interface BufferRef {
  readonly index: number;
  readonly length: number;
  readonly bytes: Uint8Array;
}

export interface Header {
  /** Unique for each sender. */
  readonly id: number;
  readonly to: Uri;
  readonly from: Uri;
  readonly verb: Verb;
  /** 'local', or the binding that carried the message. */
  readonly binding: string;
  readonly buffers: readonly BufferRef[];
  /**
   * How many milliseconds the sender will still wait, when it sends this. Only durations are sent
   * between tabs, never times of day.
   */
  readonly deadline: number;
  /** 16 hex digits that are passed on unchanged with everything that a message causes. */
  readonly trace: string;
}

export interface Message {
  readonly header: Header;
  readonly body: unknown;
}

export interface Answer<T = unknown> {
  readonly body: T;
  readonly buffers: readonly Uint8Array[];
  /** The network manager refuses to send it beyond the donor's upload limit. Never leaves the tab. */
  readonly isForOthers?: true;
}

export type Reply = Outcome<Answer>;
