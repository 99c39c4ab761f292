// The dashboard's interface to this browser's team and its members' contributions.
import type { Team } from '../../lib/identity/team-link-and-mark.ts';
import type { TeamContribution } from '../../protocol/contracts/ledger.ts';

/** A team link that the user has opened but not yet accepted or declined. */
export type TeamInvite =
  /** `here`: the team belongs to the current network. */
  | { readonly kind: 'invite'; readonly team: Team; readonly here: boolean }
  /** The link is truncated. */
  | { readonly kind: 'damaged' };

export interface TeamState {
  /** The team in the current network; null if this browser has none. */
  readonly team: Team | null;
  /** The team last left, while leaving can be undone. */
  readonly left: Team | null;
  readonly invite: TeamInvite | null;
}

/** Methods that can fail throw or reject with a message for the user. */
export interface TeamSource {
  /** The same object until something changes. */
  state(): TeamState;
  subscribe(listener: () => void): () => void;
  linkOf(team: Team): string;
  /** Creates a team and joins it. */
  make(name: string): void;
  /** Replaces the current team. */
  join(team: Team): void;
  leave(): void;
  /** Declines the pending invite. */
  refuse(): void;
  /** The members' signed contributions in the team's name, for the jobs known here. */
  contributions(team: Team): Promise<readonly TeamContribution[]>;
}
