// The limits that apply once the user agrees to compute while using the machine.
import type { Limits } from '../../protocol/contracts/resources.ts';

/**
 * At least one core while in use, and also on battery, since few laptops in a classroom are plugged
 * in.
 */
export const inUseLimits = (now: Limits | undefined): Partial<Limits> => ({
  coresInUse: Math.max(1, now?.coresInUse ?? 0),
  onBattery: true,
});
