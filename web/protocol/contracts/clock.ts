// Contract of the clock: the smallest device that another tab can use by its URI.
import { contract, operation, unmetered } from '../contract.ts';
import { amount, empty } from '../schemas.ts';

/**
 * The clock advances in steps, because a fine one would let strangers time what the machine does.
 */
export const clockStepMs = 100;

export const clockContract = contract({
  name: 'clock',
  operations: {
    /** The time in ms since 1970, rounded down to `clockStepMs`. */
    getTime: unmetered(operation('time/get', 'public', empty, amount)),
  },
  publishes: {},
});
