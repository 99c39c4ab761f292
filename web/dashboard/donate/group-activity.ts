// Live figures about the group, for the welcome page.
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import { isWorking } from '../../protocol/donors/peer-state.ts';

export interface GroupActivity {
  readonly machines: number;
  /** Those that donate, and the cores that they allow right now: none on a machine that is in use. */
  readonly donors: number;
  readonly cores: number;
  /** Those that are computing. */
  readonly busy: number;
  readonly perSecond: number;
  readonly underWay: number;
}

/** The tabs of a browser are one machine, for which the tab with its store stands. */
export const onePerMachine = (members: readonly Member[]): Member[] =>
  members.filter((member) => {
    const tabs = members.filter(({ identity }) => identity === member.identity);
    return (
      member.store !== null || (member === tabs[0] && tabs.every(({ store }) => store === null))
    );
  });

export function groupActivityOf(
  members: readonly Member[],
  jobs: readonly Pick<JobSummary, 'state'>[],
): GroupActivity {
  const donors = members.filter(({ offer }) => offer !== null && offer.state !== 'off');
  const sum = (of: (offer: NonNullable<Member['offer']>) => number) =>
    members.reduce((all, { offer }) => all + (offer === null ? 0 : of(offer)), 0);
  return {
    machines: members.length,
    donors: donors.length,
    cores: sum((offer) => offer.sandbox.workersAllowed),
    busy: members.filter(isWorking).length,
    perSecond: sum((offer) => offer.sandbox.itemsPerSecond),
    underWay: jobs.filter(({ state }) => state === 'running' || state === 'queued').length,
  };
}
