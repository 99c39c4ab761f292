// Measures whether a JavaScript program finishes sooner on Lull than on a worker thread of its own.
// The program and the site share one core, and a donor has the other. Needs Linux, for `taskset`.
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { donate, Profile } from '../harness/profile.ts';
import { startServer } from '../harness/server.ts';
import { report } from './report.ts';

const workSeconds = Number(process.env['WORK_SECONDS'] ?? 30);
const calibrationItems = 5;
const sdk = new URL('../../dist/terminal/index.js', import.meta.url);

/** A stochastic SIR model: short loops with unpredictable branches, and a call in every pass. */
const work = `export default function countCases(seed) {
  let state = seed + 1;
  let cases = 0;
  const random = () => (state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32;
  for (let outbreak = 0; outbreak < 8000; outbreak++) {
    let susceptible = 2000;
    for (let infected = 5; infected > 0; ) {
      const odds = (1.8 * susceptible) / 2000;
      if (random() * (odds + 1) < odds) susceptible--, infected++;
      else infected--;
    }
    cases += 2000 - susceptible;
  }
  return cases;
}`;

const thread = `import { parentPort, workerData } from 'node:worker_threads';
import work from './work.mjs';
parentPort.postMessage(workerData.map((item) => work(item)));`;

/**
 * Plain Node runs this program, because a TypeScript loader would slow down the SDK's lazy imports.
 */
const program = `import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { connect } from '${sdk}';

async function onThread(items) {
  const worker = new Worker(new URL('./thread.mjs', import.meta.url), { workerData: items });
  return (await once(worker, 'message'))[0];
}

async function onLull(items, options) {
  const net = await connect(undefined, options);
  const values = await net.map(new URL('./work.mjs', import.meta.url), items).values();
  await net.close();
  return values;
}

process.on('message', async ({ count, options }) => {
  const items = Array.from({ length: count }, (_, item) => item);
  const began = performance.now();
  const values = await (options ? onLull(items, options) : onThread(items));
  process.send({ answer: String(values), seconds: (performance.now() - began) / 1000 });
});`;

interface Timed {
  readonly answer: string;
  readonly seconds: number;
}

/** Times `count` items on Lull, with these options of `connect`, or else on a worker thread. */
type Time = (count: number, options?: { readonly local: boolean }) => Promise<Timed>;

export async function workerThread(): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  for (const [name, text] of Object.entries({ work, thread, program }))
    await writeFile(join(folder, `${name}.mjs`), text);
  const server = await startServer();
  const donor = await Profile.open({ processor: 1 });
  const child = fork(join(folder, 'program.mjs'), {
    execArgv: [],
    env: { ...process.env, LULL_URL: server.url, XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder },
  });
  const exited = once(child, 'exit');
  const time: Time = async (count, options) => {
    child.send({ count, options });
    const [reply] = await Promise.race([once(child, 'message'), exited]);
    if (child.exitCode !== null || child.signalCode !== null) throw new Error('The program ended.');
    return reply as Timed;
  };
  try {
    for (const pid of [server.pid(), child.pid]) execFileSync('taskset', ['-apc', '0', `${pid}`]);
    await compare(time, async () => donate(await donor.tab(server.url)));
  } finally {
    child.kill();
    await Promise.all([exited, donor.close(), server.stop()]);
    await rm(folder, { recursive: true });
  }
}

async function compare(time: Time, startDonating: () => Promise<void>): Promise<void> {
  const itemSeconds = (await time(calibrationItems)).seconds / calibrationItems;
  const count = Math.round(workSeconds / itemSeconds);
  const before = await time(count);
  const own = await time(count, { local: true });
  await startDonating();
  const donated = await time(count, { local: false });
  const both = await time(count, { local: true });
  // The machine's speed drifts, so the baseline is taken before and after.
  const threadSeconds = (before.seconds + (await time(count)).seconds) / 2;
  for (const [cores, { answer, seconds }, aim] of [
    ['one donated core', donated, 1.1],
    ['one own core', own, 1.15],
    ['both cores', both, 0.55],
  ] as const) {
    if (answer !== before.answer) throw new Error(`The results of ${cores} are wrong.`);
    const ratio = seconds / threadSeconds;
    report(
      `time of ${count} items on ${cores}, over a worker thread`,
      { low: ratio, middle: ratio, high: ratio },
      aim,
      `${seconds.toFixed(1)} s and ${threadSeconds.toFixed(1)} s`,
      'at most',
    );
  }
}
