// The results of `peers()`, `groups()` and `metrics()`.
import type { IdentityId, PeerId } from '../../lib/ids.ts';
import type { MemberState } from '../../protocol/contracts/groups.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { ResourceState } from '../../protocol/contracts/resources.ts';
import type { Running } from '../../protocol/contracts/executor.ts';
import type { Constraint } from './status-types.ts';

export interface PeerInfo extends Member {
  /** Two words derived from the identity. */
  readonly name: string;
  readonly self: boolean;
}

/** A group of tabs that work as one computer. */
export interface GroupInfo {
  readonly group: string;
  /** A display name, derived from the id. */
  readonly name: string;
  /** Whether it is this page's own group. */
  readonly self: boolean;
  /** Whether any bridge reaches the group. Always true for this page's own group. */
  readonly reachable: boolean;
  /** For a neighbouring group, as last reported by that group. */
  readonly members: readonly {
    readonly peer: PeerId;
    readonly identity: IdentityId;
    readonly name: string;
    readonly state: MemberState;
  }[];
  /** Links between this page's group and this one: which peers hold them, here and there. */
  readonly bridges: readonly { readonly here: PeerId; readonly there: PeerId }[];
  readonly spareWorkers: number;
  readonly waitingParts: number;
}

export interface Metrics {
  readonly resources: ResourceState;
  readonly running: readonly Running[];
  /** What this page has computed for jobs. */
  readonly contributed: {
    readonly parts: number;
    readonly items: number;
    readonly cpuMs: number;
    readonly itemsPerSecond: number;
  };
  /**
   * The latest handover of items that were stopped here. Closing the tab while it is 'sending'
   * loses work.
   */
  readonly handOver?: {
    readonly state: 'sending' | 'done' | 'failed';
    readonly ms: number;
    readonly bytes: number;
    readonly leftBytes: number;
  };
  /**
   * How many members of the group, this one included, cannot compute at all, by reason, the largest
   * number first. This is what jobs usually wait for. For reasons specific to one job, such as its
   * memory or a donor's choice, use `job.status()`.
   */
  readonly constraints: readonly Constraint[];
  /** The constraints as a message; '' if there are none. */
  readonly message: string;
}
