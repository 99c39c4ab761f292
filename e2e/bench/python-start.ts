// What Python's start costs a new donor with one worker, beside the last release. PAIRS sets the
// number of runs.
import { readFileSync } from 'node:fs';
import { builtRelease, lastRelease } from '../harness/past-releases.ts';
import { donate, Profile, waitForMembers } from '../harness/profile.ts';
import { siteWithWheels } from '../harness/python-wheels.ts';
import { startServer, type Server } from '../harness/server.ts';
import { browserCpuSeconds } from './browser-cpu-time.ts';
import { intervalText, report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

const pairs = Number(process.env['PAIRS'] ?? 2);

const forest = `
from sklearn.datasets import make_classification
from sklearn.ensemble import RandomForestClassifier

def run(item):
    X, y = make_classification(200, random_state=0)
    return RandomForestClassifier(10, random_state=0).fit(X, y).score(X, y)
`;

/** A call from C starts the eval loop anew, as a later item would, and in the same seconds. */
const longItem = `
${readFileSync(new URL('languages/outbreaks.py', import.meta.url), 'utf8').replace('2000):', '20):')}
import operator, statistics, time

def seconds(model=run):
    began = time.perf_counter()
    model(1)
    return time.perf_counter() - began

def run(item):
    pairs = [(seconds(), operator.call(seconds)) for _ in range(100)]
    return statistics.median(first / later for first, later in pairs)
`;

interface FirstResult {
  readonly value: number;
  readonly seconds: number;
  readonly cpuSeconds: number;
}
type Pair = readonly [now: FirstResult, before: FirstResult];

export async function firstItem(server: Server): Promise<void> {
  const runs = await besideLastRelease(server, longItem);
  report(
    "a step in a worker's first Python item, relative to one in a later item",
    bootstrapMedian(runs.map(([now]) => now.value)),
    1.1,
    `in the last release ${medianText(runs, ([, before]) => before.value)}`,
    'at most',
  );
}

export async function firstForest(server: Server): Promise<void> {
  const runs = await besideLastRelease(server, forest);
  report(
    "a new donor's first scikit-learn result, relative to the last release",
    bootstrapMedian(runs.map(([now, before]) => now.seconds / before.seconds)),
    0.7,
    [
      `${medianText(runs, ([now]) => now.seconds)} s`,
      `relative CPU time ${medianText(runs, ([now, before]) => now.cpuSeconds / before.cpuSeconds)}`,
    ].join(', '),
    'at most',
  );
}

const medianText = (runs: readonly Pair[], of: (pair: Pair) => number) =>
  intervalText(bootstrapMedian(runs.map(of)));

async function besideLastRelease(server: Server, code: string): Promise<Pair[]> {
  const program = (await builtRelease(lastRelease)).server;
  const earlier = await startServer(await siteWithWheels(), 0, program);
  try {
    const runs: Pair[] = [];
    while (runs.length < pairs)
      runs.push([await firstResult(server, code), await firstResult(earlier, code)]);
    return runs;
  } finally {
    await earlier.stop();
  }
}

/** The time begins when the donor starts to donate, with the job already waiting. */
async function firstResult({ url }: Server, code: string): Promise<FirstResult> {
  const profiles = await Promise.all([Profile.open(), Profile.open()]);
  try {
    const [submitter, donor] = await Promise.all([profiles[0].tab(url), profiles[1].tab(url)]);
    await waitForMembers(submitter, 2);
    const job = await submitter.evaluateHandle(
      (source) =>
        globalThis.lull.submit({
          name: 'first result',
          runtime: 'python',
          code: source,
          inputs: { range: [0, 1] },
          limits: { itemMs: 600_000 },
        }),
      code,
    );
    const [cpuBefore, began] = [await browserCpuSeconds(donor.context()), performance.now()];
    await donate(donor);
    const [value] = await job.evaluate((submitted) => submitted.values());
    return {
      value: value as number,
      seconds: (performance.now() - began) / 1_000,
      cpuSeconds: (await browserCpuSeconds(donor.context())) - cpuBefore,
    };
  } finally {
    await Promise.all(profiles.map((profile) => profile.close()));
  }
}
