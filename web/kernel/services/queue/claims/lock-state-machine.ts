// The state machine of one record's lock at a holder (rules 3 and 4). Pure: the caller persists the
// new state, then replies.
//
//            lock: fence + 1                         release, end: by the owner, with its fence
//   free  ------------------>  leased  -------------------------------------------------------->  free / deleted
//          (again when the lease has run out, when the owner is suspected, or by the same owner)
//
// The fencing number never falls, because it is stored with the record.
import type { PeerId } from '../../../../lib/ids.ts';
import { leaseMs } from '../../../../protocol/limits.ts';

export interface LockState {
  /** The highest number ever granted here; 0 before the first. */
  readonly fence: number;
  readonly owner: PeerId | null;
  /**
   * When the lease ends, on the holder's own monotonic clock. It means nothing without an owner.
   */
  readonly until: number;
}

export type LockRequest =
  /**
   * `ownerLost`: membership suspects the present owner, or saw it go (the early grant of rule 4).
   */
  | { readonly kind: 'lock'; readonly by: PeerId; readonly ownerLost: boolean }
  | { readonly kind: 'renew' | 'release' | 'end'; readonly by: PeerId; readonly fence: number };

export type LockDecision =
  | { readonly kind: 'granted'; readonly fence: number }
  | { readonly kind: 'leased'; readonly retryMs: number; readonly owner: PeerId }
  | { readonly kind: 'renewed' | 'released' | 'ended' }
  /** The fencing number or the requester is not the current one. */
  | { readonly kind: 'superseded' };

export const freeLock: LockState = { fence: 0, owner: null, until: 0 };

/**
 * A lock found in the store after a restart. How long its lease had left is unknown, so it runs in
 * full from now.
 */
export const restoredLock = (fence: number, owner: PeerId | null, now: number): LockState => ({
  fence,
  owner,
  until: owner === null ? 0 : now + leaseMs,
});

export function decideLock(
  state: LockState,
  request: LockRequest,
  now: number,
): readonly [LockState, LockDecision] {
  if (request.kind === 'lock') {
    const { owner } = state;
    if (owner !== null && owner !== request.by && !request.ownerLost && now < state.until) {
      return [state, { kind: 'leased', retryMs: state.until - now, owner }];
    }
    const fence = state.fence + 1;
    return [
      { fence, owner: request.by, until: now + leaseMs },
      { kind: 'granted', fence },
    ];
  }
  // An expired lease still belongs to its owner until a higher number is granted.
  if (state.owner !== request.by || state.fence !== request.fence)
    return [state, { kind: 'superseded' }];
  if (request.kind === 'renew') return [{ ...state, until: now + leaseMs }, { kind: 'renewed' }];
  return [
    { ...state, owner: null, until: 0 },
    { kind: request.kind === 'release' ? 'released' : 'ended' },
  ];
}
