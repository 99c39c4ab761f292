// Keeps the result of a failed item from passing for one whose value is undefined.
import type { Result } from '../../api/types.ts';
import { ItemError } from '../errors.ts';

/** A getter would make `'value' in result` true, by which programs tell the two kinds apart. */
const failedPrototype = new Proxy(
  {},
  {
    get(target, key, result: Result): unknown {
      if (key === 'value' && 'error' in result) throw new ItemError(result.index, result.error);
      return Reflect.get(target, key, result);
    },
  },
);

/** Makes reading the `value` of a failed item's result throw its ItemError. */
export const guardValue = (result: Result): Result =>
  'error' in result ? (Object.setPrototypeOf(result, failedPrototype) as Result) : result;
