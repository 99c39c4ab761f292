// Takes what a Python function returned out of a result that also has its printed output, files or
// random draws. Unlike `splitEffects`, this leaves the value encoded, so that it keeps its types.
import { partsOf } from './python-json.ts';
import { effectsKey } from '../../values/python/calls.ts';
import { encodedPythonValue, pythonBytesOf } from '../../../lib/encoding/encoded-python-value.ts';
import { decodePlain } from '../../../lib/encoding/value-codec.ts';

/**
 * The key that marks effects is within this many bytes of the start, so other results need not be
 * parsed.
 */
const headBytes = 32;

/** Returns the function's own value from a result with effects, and any other result as it is. */
export function withoutEffects(result: unknown): unknown {
  const tree = pythonBytesOf(result);
  if (!tree || !String.fromCharCode(...tree.subarray(0, headBytes)).includes(effectsKey))
    return result;
  // The tree is that of the dict { key: (value, effects) }, and each node starts with its tag.
  const [, key, pair] = partsOf(tree) ?? [];
  const value = key && pair && decodePlain(key) === effectsKey && partsOf(pair)?.[1];
  return value ? encodedPythonValue(value) : result;
}
