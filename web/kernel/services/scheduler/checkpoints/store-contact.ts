// Tells a donor that is alone from one that has lost contact with the stores for a job's states. A
// tab that stalls for two seconds is suspected, but usually returns before it counts as gone.
import type { IdentityId } from '../../../../lib/ids.ts';
import {
  membershipContract,
  storesForOthers,
  type GroupView,
} from '../../../../protocol/contracts/membership.ts';
import type { Bus } from '../../../../platform/service.ts';

function areAllSuspected({ self }: Bus, { members }: GroupView, owner: IdentityId): boolean {
  const stores = members.filter(
    (member) =>
      member.identity !== self.identity &&
      (storesForOthers(member) || (member.store !== null && member.identity === owner)),
  );
  return stores.length > 0 && stores.every(({ status }) => status === 'suspect');
}

/** Whether other members would store objects for `owner`, but all of them are suspected. */
export async function isCutOff(bus: Bus, owner: IdentityId): Promise<boolean> {
  const view = await bus.ask(membershipContract.getView, {});
  return view.ok && areAllSuspected(bus, view.value.body, owner);
}

/**
 * Resolves once a member that would store objects for `owner` is alive, or all of them are gone.
 */
export const waitWhileCutOff = (bus: Bus, owner: IdentityId): Promise<void> =>
  new Promise((resolve) => {
    const cancel = bus.watch(membershipContract, 'view', (view) => {
      if (areAllSuspected(bus, view, owner)) return;
      cancel();
      resolve();
    });
  });
