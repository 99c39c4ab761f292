// Makes `net.run` in Node fail an item whose program has missed a file in the working folder.
import type { Lull } from '../api/types.ts';
import type { JobResults } from '../sdk/results/job-results.ts';
import { asFileFailure, FileAccessCheck, splitFileAccess } from './check-file-access.ts';

export const checkedRun =
  (run: Lull['run']): Lull['run'] =>
  (command, options) => {
    const job = run(command, options);
    const check = new FileAccessCheck(
      (path, name) => `shared: await sharedFiles(${JSON.stringify({ [name]: path })})`,
    );
    const screen: JobResults['screen'] = (result) => {
      if ('error' in result) return result;
      const [value, report] = splitFileAccess(result.value);
      if (report === undefined) return result;
      // `values()` acknowledges only a job without failures, which would tell donors the verdict.
      job.acknowledge = async () => undefined;
      const problem = check.problemOf(report);
      return problem === undefined ? { ...result, value } : asFileFailure(result, problem);
    };
    return Object.assign(job, { screen });
  };
