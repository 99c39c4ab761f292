import { useSyncExternalStore } from 'react';
import { useDeps } from '../shell/deps.ts';
import type { TeamState } from '../sources/team-source.ts';

export function useTeam(): TeamState {
  const { team } = useDeps();
  return useSyncExternalStore(team.subscribe, team.state);
}
