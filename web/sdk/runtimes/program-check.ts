// Validates a command line and its programs before anything is uploaded. The New job page and the
// CLI share the checks, which are in `values/wasi/command-line-check.ts` and do not depend on
// the SDK.
import { commandError } from '../../values/wasi/command-line-check.ts';
import { badInput } from '../errors.ts';
import type { JobSpec } from '../types.ts';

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
