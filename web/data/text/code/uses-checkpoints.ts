// Decides whether a job's code calls `task.checkpoint`. Any object may be the task, and in doubt
// the answer is yes: a wrong yes costs speculative copies, but a wrong no loses work.
import type { Runtime } from '../../../protocol/jobs/runtimes.ts';

export async function usesCheckpoints(runtime: Runtime, code: string): Promise<boolean> {
  // Most jobs need not load a parser.
  if (!/\bcheckpoint\b/.test(code)) return false;
  try {
    const { readsMember } = await (runtime === 'python'
      ? import('./python-members.ts')
      : import('./javascript-members.ts'));
    return readsMember(code, 'checkpoint');
  } catch {
    // The site is down, or the syntax is newer than the parser.
    return true;
  }
}
