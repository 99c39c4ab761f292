// Validates a command line and its programs before anything is uploaded. The New job page and the
// CLI share the checks, which are in `values/wasi/command-line-check.ts` and do not depend on
// the SDK.
import {
  commandError,
  itemsError,
  sampleRow,
} from '../../../data/values/wasi/command-line-check.ts';
import { parseCommandLine } from '../../../data/values/wasi/command-line-parser.ts';
import { isResultsInput } from '../../api/data.ts';
import { badInput } from '../errors.ts';
import type { JobSpec } from '../../api/types.ts';

/**
 * Programs that are already stored are checked by the donor instead.
 * @throws LullError 'bad-input'
 */
export async function checkPrograms({
  code,
  programs = {},
}: Pick<JobSpec, 'code' | 'programs'>): Promise<void> {
  if (typeof code !== 'string') return;
  const read = await Promise.all(
    Object.entries(programs).map(async ([name, data]) => {
      if (data instanceof Blob) return [name, new Uint8Array(await data.arrayBuffer())] as const;
      if (typeof data === 'string') return [name, new TextEncoder().encode(data)] as const;
      return [name, data instanceof Uint8Array ? data : null] as const;
    }),
  );
  const error = commandError(code, Object.fromEntries(read));
  if (error !== undefined) throw badInput(error);
}

/**
 * A table passes until its `columns` are known, and malformed inputs are left to the upload.
 * @throws LullError 'bad-input' if the command fits none of the items
 */
export function checkPlaceholders({ code, inputs }: JobSpec, columns?: readonly string[]): void {
  if (typeof code !== 'string') return;
  const items = columns === undefined ? sampleItems(inputs) : [sampleRow(columns)];
  const error = itemsError(parseCommandLine(code), items);
  if (error !== undefined) throw badInput(error);
}

function sampleItems(inputs: unknown): readonly unknown[] {
  if (typeof inputs !== 'object' || inputs === null) return [];
  if ('table' in inputs || 'job' in inputs || isResultsInput(inputs)) return [];
  if ('items' in inputs) return Array.isArray(inputs.items) ? inputs.items : [];
  // An open job may start with an empty range, and get rows later.
  if ('range' in inputs && Array.isArray(inputs.range) && inputs.range[0] === inputs.range[1])
    return [];
  return ['item'];
}
