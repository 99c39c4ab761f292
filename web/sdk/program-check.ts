// Checks a command line and its programs before anything is uploaded. The New job page and the terminal ask the same of
// `kernel/lib/command-check.ts`, which needs nothing of the SDK.
import { commandProblem } from '../kernel/lib/command-check.ts';
import { badInput } from './errors.ts';
import type { JobSpec } from './types.ts';

/** What is stored already is checked where it runs. @throws LullError 'bad-input' */
export async function checkPrograms({ code, programs = {} }: Pick<JobSpec, 'code' | 'programs'>): Promise<void> {
  if (typeof code !== 'string') return;
  const read = await Promise.all(
    Object.entries(programs).map(async ([name, data]) => {
      if (data instanceof Blob) return [name, new Uint8Array(await data.arrayBuffer())] as const;
      if (typeof data === 'string') return [name, new TextEncoder().encode(data)] as const;
      return [name, data instanceof Uint8Array ? data : null] as const;
    }),
  );
  const problem = commandProblem(code, Object.fromEntries(read));
  if (problem !== undefined) throw badInput(problem);
}
