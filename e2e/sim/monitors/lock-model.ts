// The sequential specification of one holder's lock on one record (rules 3 to 5), across crashes:
// fencing tokens rise by one from the durable value, and only the current owner with its current
// token may renew, release or end.
//
// Refusals promise nothing and are not part of a history. Leases end by timeout or suspicion;
// queue-checker.ts checks against the clock that no grant comes too early.
import type { SequentialModel } from './linearizability.ts';

export type LockOp =
  /** `fence` is null if there was no response. */
  | { readonly kind: 'lock'; readonly by: string; readonly fence: number | null }
  | { readonly kind: 'renewed' | 'released'; readonly by: string; readonly fence: number }
  | {
      readonly kind: 'end';
      readonly by: string;
      readonly fence: number;
      readonly answer: 'ended' | 'conflict' | null;
    }
  /**
   * The holder dropped the record, because its items are decided or its lineage is lost. Tokens may
   * restart once the lock is deleted from the store.
   */
  | { readonly kind: 'dropped'; readonly lockGone: boolean };

export interface LockModelState {
  readonly fence: number;
  readonly owner: string | null;
  readonly stored: boolean;
}

export const lockModel: SequentialModel<LockOp, LockModelState> = {
  initial: { fence: 0, owner: null, stored: true },
  isReadOnly: ({ kind }) => kind === 'renewed',
  key: ({ fence, owner, stored }) => `${fence} ${owner} ${stored}`,
  step: (state, op) => {
    switch (op.kind) {
      case 'lock':
        if (op.fence !== null && op.fence !== state.fence + 1) return undefined;
        return { fence: state.fence + 1, owner: op.by, stored: true };
      case 'renewed':
        return isOwner(state, op) ? state : undefined;
      case 'released':
        return isOwner(state, op) ? { ...state, owner: null } : state;
      case 'end':
        if (op.answer === 'ended' && state.stored && !isOwner(state, op)) return undefined;
        if (op.answer === 'conflict' && isOwner(state, op)) return undefined;
        return isOwner(state, op) ? { ...state, stored: false, owner: null } : state;
      case 'dropped':
        return op.lockGone ? { fence: 0, owner: null, stored: false } : { ...state, stored: false };
    }
  },
};

const isOwner = (state: LockModelState, op: { readonly by: string; readonly fence: number }) =>
  state.owner === op.by && state.fence === op.fence && state.stored;
