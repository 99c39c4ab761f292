// Wires the profile's team to the Thanks page, to team invite links, and to the kernel, which marks
// contributions.
import { onTeamChange, createTeamStore } from '../adapters/profile/team-store.ts';
import type { TeamInvite, TeamSource, TeamState } from '../dashboard/sources/team-source.ts';
import { bytesOfHex, hexOf } from '../lib/bytes/bytes.ts';
import { networkTitleOf } from '../lib/identity/invite-link.ts';
import { unwrap } from '../lib/outcome.ts';
import {
  parseTeam,
  teamFragment,
  teamKeyBytes,
  teamMarkOf,
  type Team,
} from '../lib/identity/team-link-and-mark.ts';
import { usageContract } from '../protocol/contracts/usage.ts';
import { schedulerContract } from '../protocol/contracts/scheduler.ts';
import type { Random } from '../platform/ports.ts';
import type { Bus } from '../platform/service.ts';

export interface TeamSettings extends TeamSource {
  /** Makes this kernel contribute in the team's name from now on. */
  serve(bus: Bus): void;
}

/**
 * Removes the key from the URL immediately, so that neither the address bar nor a copied link shows
 * it.
 */
function takeFragment(): string {
  const { hash, pathname, search } = location;
  if (parseTeam(hash) !== undefined) history.replaceState(history.state, '', pathname + search);
  return hash;
}

export function teamSettings(random: Random, network: string): TeamSettings {
  const store = createTeamStore();
  let bus: Bus | undefined;
  let state: TeamState = { team: store.of(network), left: null, invite: null };
  const listeners = new Set<() => void>();
  const update = (change: Partial<TeamState>) => {
    state = { ...state, ...change };
    for (const listener of listeners) listener();
  };
  const markOf = ({ key }: Team, identity: string) => teamMarkOf(bytesOfHex(key), identity);
  /** Must be called whenever the kernel or the team changes. */
  const syncKernel = () => {
    if (bus === undefined) return;
    const mark = state.team === null ? null : markOf(state.team, bus.self.identity);
    void bus.ask(schedulerContract.setTeam, { mark });
  };
  const setTeam = (team: Team | null, left: Team | null = null) => {
    update({ team, left, invite: null });
    syncKernel();
  };
  const read = (fragment: string) => {
    const team = parseTeam(fragment);
    if (team === undefined) return;
    const invite: TeamInvite =
      team === 'damaged'
        ? { kind: 'damaged' }
        : { kind: 'invite', team, here: team.network === network };
    const already =
      invite.kind === 'invite' && store.of(invite.team.network)?.key === invite.team.key;
    update({ invite: already ? null : invite });
  };
  const join = (team: Team) => {
    const named = { ...team, name: networkTitleOf(team.name) };
    unwrap(store.put(named));
    if (named.network === network) setTeam(named);
    else update({ invite: null });
  };
  read(takeFragment());
  // Pasting a link into an open tab changes only the hash, without a reload.
  addEventListener('hashchange', () => read(takeFragment()));
  onTeamChange(() => setTeam(store.of(network)));

  return {
    state: () => state,
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    linkOf: (team) => `${location.origin}/usage${teamFragment(team)}`,
    make: (name) => join({ key: hexOf(random.bytes(teamKeyBytes)), name, network }),
    join,
    leave() {
      unwrap(store.remove(network));
      setTeam(null, state.team);
    },
    refuse: () => update({ invite: null }),
    async contributions(team) {
      if (bus === undefined) return [];
      const { contributions } = unwrap(
        await bus.ask(usageContract.listTeamContributions, {}, { timeoutMs: 60_000 }),
      ).body;
      const identities = [...new Set(contributions.map(({ identity }) => identity))];
      const marks = new Map(identities.map((each) => [each, markOf(team, each)]));
      return contributions.filter(
        (contribution) => contribution.team === marks.get(contribution.identity),
      );
    },
    serve(next) {
      bus = next;
      syncKernel();
    },
  };
}
