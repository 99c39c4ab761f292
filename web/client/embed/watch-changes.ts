import type { Cancel } from '../../kernel/platform.ts';
import { groupsContract } from '../../kernel/protocol/contracts/groups.ts';
import { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import { membershipContract } from '../../kernel/protocol/contracts/membership.ts';
import type { KernelHost } from '../sdk/host/kernel-host.ts';

/**
 * Calls `listener` whenever jobs, members or groups may have changed, across restarts of the
 * kernel.
 */
export function watchChanges(kernel: Pick<KernelHost, 'onKernel'>, listener: () => void): Cancel {
  let isWatching = true;
  const notify = () => isWatching && listener();
  const cancel = kernel.onKernel((bus) => {
    bus.watch(ledgerContract, 'jobs', notify);
    bus.watch(membershipContract, 'view', notify);
    bus.watch(groupsContract, 'view', notify);
  });
  return () => {
    isWatching = false;
    cancel();
  };
}
