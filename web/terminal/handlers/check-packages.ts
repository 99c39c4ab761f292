// Implements `lull check-packages`. Each package gets its own job, so that it fails alone, with the
// default limits and only the site's wheels.
import * as v from 'valibot';
import matplotlib from '../../python/package_checks/check_matplotlib.py?raw';
import numpy from '../../python/package_checks/check_numpy.py?raw';
import pandas from '../../python/package_checks/check_pandas.py?raw';
import scipy from '../../python/package_checks/check_scipy.py?raw';
import sklearn from '../../python/package_checks/check_sklearn.py?raw';
import { LullError } from '../../client/sdk/errors.ts';
import type { Job } from '../../client/api/types.ts';
import {
  connectFor,
  exitCodes,
  stderrReporter,
  untilInterrupted,
  type CommandContext,
} from '../command-context.ts';
import type { CheckPackagesCommand } from '../commands/check-packages.ts';
import { sanitizeForTerminal } from '../output/sanitize.ts';
import { StallDetector } from '../output/stall-detector.ts';
import { succeedsInTime } from './job-waits.ts';

const programs = { numpy, pandas, scipy, 'scikit-learn': sklearn, matplotlib };
const stallCheckEveryMs = 1_000;

const scalar = v.union([v.number(), v.nan(), v.string(), v.boolean()]);
const answer = v.union([scalar, v.array(scalar)]);
/** A program returns its package's version, and the actual and expected answer of each check. */
const reportSchema = v.tuple([v.string(), v.record(v.string(), v.tuple([answer, answer]))]);

interface Verdict {
  readonly version?: string;
  readonly problems: readonly string[];
}

export async function checkPackages(
  command: CheckPackagesCommand,
  context: CommandContext,
): Promise<number> {
  const net = await connectFor(command, context, { local: command.local });
  const interrupted = untilInterrupted(context.signal);
  let exitCode: number = exitCodes.success;
  try {
    for (const name of command.packages) {
      const began = performance.now();
      const job = net.map(programs[name], [0], {
        name: `Check ${name}`,
        runtime: 'python',
        redundancy: 1,
      });
      const timer = command.quiet ? undefined : reportStalls(job, context);
      const outcome = await Promise.race([interrupted, verdictOf(job)]).finally(() =>
        clearInterval(timer),
      );
      if (typeof outcome === 'number') {
        await succeedsInTime(job.cancel());
        return outcome;
      }
      if (outcome.problems.length > 0) exitCode = exitCodes.failed;
      await context.stdout.write(formatVerdict(name, outcome, performance.now() - began));
    }
    return exitCode;
  } finally {
    await net.close();
  }
}

function reportStalls(job: Job, context: CommandContext): NodeJS.Timeout {
  const stalls = new StallDetector();
  return setInterval(() => {
    const reason = stalls.check(job, performance.now());
    if (reason !== undefined) stderrReporter(context)(reason);
  }, stallCheckEveryMs);
}

/** @throws LullError 'unreachable', which says nothing about the package */
async function verdictOf(job: Job): Promise<Verdict> {
  try {
    await job.ready;
    const [result] = await job.results({ partial: true });
    if (result === undefined) return { problems: [job.reason || `The job is ${job.state}.`] };
    if ('error' in result) return { problems: [result.error.stack || result.error.message] };
    return compareAnswers(result.value);
  } catch (error) {
    if (!(error instanceof LullError) || error.code === 'unreachable') throw error;
    return { problems: [error.message] };
  }
}

function compareAnswers(report: unknown): Verdict {
  if (!v.is(reportSchema, report)) return { problems: ['The donor sent a malformed result.'] };
  const [version, checks] = report;
  const problems = Object.entries(checks).flatMap(([label, pair]) => {
    const [actual, expected] = pair.map(String);
    return actual === expected ? [] : [`${label} is ${actual}, but should be ${expected}`];
  });
  return { version, problems };
}

function formatVerdict(name: string, { version, problems }: Verdict, tookMs: number): string {
  const title = version === undefined ? name : `${name} ${version}`;
  const heading = `${title}: ${problems.length === 0 ? 'ok' : 'FAILED'} (${Math.round(tookMs / 1000)} s)`;
  return `${sanitizeForTerminal([heading, ...problems].join('\n')).replaceAll('\n', '\n  ')}\n`;
}
