// Implements `map`, `run` and `submit` of the public API. They take the caller's values at once, in
// a page as over a port, and hand a complete `JobSpec` to the implementation.
import { isResultsInput } from '../../api/data.ts';
import { localSettings } from '../../../data/values/local-settings.ts';
import { checkOptions } from '../argument-checks.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { CommandResult, Job, JobSpec, Lull, RunOptions } from '../../api/types.ts';
import { captureInputs, captureOptions } from '../inputs/capture-inputs.ts';
import { InputFeed, isItemStream } from '../inputs/input-feed.ts';
import type { JobResults } from '../results/job-results.ts';
import { mapSpec, runSpec, submitSpec } from '../spec/spec-from-arguments.ts';

export interface JobBackend {
  readonly clock: Pick<Clock, 'wall' | 'after'>;
  /**
   * Returns the job's handle at once. `fn` is the function from which the code was made, if any.
   */
  begin(spec: JobSpec, fn?: object): Job & JobResults;
  /** Takes the place of `begin` for `submit`. */
  submit(spec: JobSpec): Job & JobResults;
}

/** Returns the methods that start jobs. They trust the caller's types for items and values. */
export function jobStarters(backend: JobBackend): Pick<Lull, 'map' | 'run' | 'submit'> {
  function start(given: JobSpec, begin: JobBackend['submit']): Job & JobResults {
    const { code, inputs, ...options } = given;
    const spec = { ...captureOptions(options), ...localSettings(options), code };
    if (isResultsInput(inputs))
      return startAfterEarlierJob({ ...spec, inputs: { ...inputs } }, begin);
    if (!isItemStream(inputs)) return begin({ ...spec, inputs: captureInputs(inputs) });
    const job = begin({ ...spec, inputs: { items: [] }, open: true });
    job.feed = new InputFeed(job, inputs, spec.open === true, backend.clock);
    return job;
  }

  const map = (...args: Parameters<typeof mapSpec>) => {
    const [code] = args;
    const fn = typeof code === 'function' ? code : undefined;
    return start(mapSpec(...args), (spec) => backend.begin(spec, fn));
  };
  return {
    map: map as Lull['map'],
    run: (command: string, options: RunOptions) =>
      start(runSpec(command, options), backend.begin) as Job as Job<CommandResult>,
    async submit(spec) {
      const job = start(submitSpec(spec), backend.submit);
      await job.ready;
      await job.feed?.finished;
      return job;
    },
  };
}

/** Makes the submission abortable, because it lasts until the earlier job has ended. */
function startAfterEarlierJob(spec: JobSpec, begin: JobBackend['submit']): Job & JobResults {
  checkOptions(spec);
  const submission = new AbortController();
  const signal = AbortSignal.any([submission.signal, ...(spec.signal ? [spec.signal] : [])]);
  return Object.assign(begin({ ...spec, signal }), { submission });
}
