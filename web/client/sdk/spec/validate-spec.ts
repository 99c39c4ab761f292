// Validates a job's options before anything is stored.
import { jobSpecError } from '../../api/job-spec.ts';
import { valueError, type OptionDomain } from '../../api/option.ts';
import { checkOptions } from '../argument-checks.ts';
import { badInput, LullError } from '../errors.ts';
import { listSharedFiles } from '../inputs/list-shared-files.ts';
import type { JobSpec } from '../../api/types.ts';

/**
 * The argument may come from untyped code.
 * @throws LullError 'bad-input'; 'not-built' for the unsupported option `comparator`
 */
export function checkSpec(spec: JobSpec): void {
  if ((spec as { comparator?: unknown } | undefined)?.comparator !== undefined)
    throw new LullError(
      'not-built',
      'There is no "comparator" option. Use compare: { module }, or compare: { close: 1e-9 }.',
    );
  const error = jobSpecError(spec);
  if (error !== undefined) throw badInput(error);
  checkOptions(spec);
  listSharedFiles(spec);
}

/** @throws LullError 'bad-input' */
export function checkValue(name: string, domain: OptionDomain, value: unknown): void {
  const error = valueError(`"${name}"`, domain, value);
  if (error !== undefined) throw badInput(error);
}
