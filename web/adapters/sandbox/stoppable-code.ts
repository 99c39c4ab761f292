// WebKit cannot interrupt a WebAssembly loop, not even when its frame is removed. So there a job gets
// WebAssembly only in a form that the browser has shown it can stop, and only if the donor allows it.
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import type { WebKitSupport } from '../../protocol/donors/offer.ts';
import type { SandboxJob } from '../../protocol/sandbox/sandbox-types.ts';

/** How this browser can stop WebAssembly: by itself, with termination polls, or not at all. */
export type StopMethod = 'native' | 'polls' | 'none';

export interface WasmPolicy {
  /** Runs the self-test on the first call. */
  stopMethod(): Promise<StopMethod>;
  /** Undefined until the self-test has ended. */
  knownStopMethod(): StopMethod | undefined;
  /** Whether the donor allows WebAssembly in donated work. */
  isAllowed(): boolean;
}

const cannotStop =
  'This browser cannot stop WebAssembly, so it runs only jobs in plain JavaScript. Chrome, Edge and Firefox on a computer run all jobs.';
const notAllowed = 'The waiting job needs WebAssembly, which is turned off in your limits.';

export const supportOf = (policy: WasmPolicy): WebKitSupport =>
  policy.isAllowed() && policy.knownStopMethod() !== 'none' ? 'all-jobs' : 'only-javascript';

/** Undefined if WebAssembly may run. The fault is 'not-found', as for a missing runtime. */
export async function refusalOf(
  policy: WasmPolicy,
  isOwn = false,
): Promise<Outcome<never> | undefined> {
  if (!isOwn && !policy.isAllowed()) return failure('not-found', notAllowed);
  return (await policy.stopMethod()) === 'none' ? failure('not-found', cannotStop) : undefined;
}

/** The job as this browser may run it. */
export async function asStoppable(
  job: SandboxJob,
  policy: WasmPolicy,
): Promise<Outcome<SandboxJob>> {
  const refusal = await refusalOf(policy, job.isOwn);
  if (refusal === undefined)
    return success((await policy.stopMethod()) === 'polls' ? { ...job, wasm: 'polled' } : job);
  const code = typeof job.code === 'string' ? job.code : new TextDecoder().decode(job.code);
  // The search only spares honest jobs a failure. Code that hides the name finds no such global.
  return job.runtime !== 'js' || /\bWebAssembly\b/.test(code)
    ? refusal
    : success({ ...job, wasm: 'removed' });
}
