// Tells the requests with which a user takes part in a network from those that only watch it. A
// page makes the latter by itself, so a link to a job must not count as a choice.
import type { Bus } from '../../../kernel/service.ts';

/** By `<service> <resource> <verb>`. */
const contributions = new Set([
  'blocks objects insert',
  'blocks puts create',
  'ledger jobs create',
  'apps apps create',
  'apps calls create',
  'kernel services create',
]);

export const isContribution = (operation: string): boolean => contributions.has(operation);

/** `bus`, whose requests first wait for whatever `before` returns. */
export function preceded(bus: Bus, before: (operation: string) => Promise<void> | undefined): Bus {
  return {
    get self() {
      return bus.self;
    },
    tell: (...args) => bus.tell(...args),
    watch: (...args) => bus.watch(...args),
    ask: (...args) =>
      before(`${args[0].name} ${args[1]} ${args[2]}`)?.then(() => bus.ask(...args)) ??
      bus.ask(...args),
  };
}
