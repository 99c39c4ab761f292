import { isHex64 } from '../../../lib/ids.ts';
import { checkOptions } from '../argument-checks.ts';
import { badInput } from '../errors.ts';
import { optionNames, refuseUnknown } from '../option-names.ts';

/** Checks the arguments of `app()`, which cannot wait for a port. @throws LullError 'bad-input' */
export function checkAppTarget(id: string, options: unknown): void {
  if (!isHex64(id)) throw badInput('An app id must be 64 hex digits.');
  checkOptions(options);
  refuseUnknown(options, optionNames.app);
}
