import { useSyncExternalStore } from 'react';
import { useDeps } from '../shell/deps.ts';
import type { PendingInvite } from '../sources/profile-source.ts';

export function useInvite(): PendingInvite | null {
  const { invite } = useDeps().profile;
  return useSyncExternalStore(invite.subscribe, invite.state);
}
