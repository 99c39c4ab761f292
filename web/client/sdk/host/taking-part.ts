// Tells the requests with which a user takes part in a network from those that only watch it. A
// page makes the latter by itself, so a link to a job must not count as a choice.
import { appsContract } from '../../../protocol/contracts/apps.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { kernelContract } from '../../../protocol/contracts/kernel.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import type { Operation } from '../../../protocol/contract.ts';
import type { Bus } from '../../../platform/service.ts';

const contributions = new Set<Operation>([
  blocksContract.putObject,
  blocksContract.beginPut,
  ledgerContract.createJob,
  appsContract.createApp,
  appsContract.callApp,
  kernelContract.registerService,
]);

export const isContribution = (operation: Operation): boolean => contributions.has(operation);

/** `bus`, whose requests first wait for whatever `before` returns. */
export function preceded(
  bus: Bus,
  before: (operation: Operation) => Promise<void> | undefined,
): Bus {
  return {
    get self() {
      return bus.self;
    },
    tell: (...args) => bus.tell(...args),
    watch: (...args) => bus.watch(...args),
    ask: (...args) => before(args[0])?.then(() => bus.ask(...args)) ?? bus.ask(...args),
  };
}
