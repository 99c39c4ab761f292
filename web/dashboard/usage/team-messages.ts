import type { Team } from '../../lib/identity/team-link-and-mark.ts';

/** A team's name, or its abbreviated key if it has none. */
export const teamDisplayName = ({ name, key }: Team): string =>
  name === '' ? `team ${key.slice(0, 8)}` : name;

/** The consequences of joining, for the confirmation dialog. */
export function teamJoinMessages({
  here,
  before,
}: {
  here: boolean;
  before: Team | null;
}): readonly string[] {
  return [
    'From then on, this browser’s donations carry the team’s mark. Everyone with the link sees what you donated, and to which jobs; nobody else can read the mark.',
    ...(here
      ? []
      : [
          'The team belongs to a different network than your current one: only what you donate there counts for it.',
        ]),
    ...(here && before !== null
      ? [
          `Joining removes you from ${teamDisplayName(before)}; what you donated in its name stays with it.`,
        ]
      : []),
    'You can leave again on the Thanks page whenever you like.',
  ];
}
