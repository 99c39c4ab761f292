// `npm run demo`: real donors in two groups work on a job, while keys inject faults. In a terminal a
// key acts at once. From a pipe it waits until the key before it has had its effect.
import { setTimeout as sleep } from 'node:timers/promises';
import { count } from '../../web/data/text/format.ts';
import { DemoNetwork, donorsMax } from './demo-network.ts';
import { firstNumber, numbersPerItem, PrimeJob } from './prime-job.ts';

/** An action has injected its fault when it resolves. Its effect may take longer. */
type Action = () => Promise<{ readonly effect: Promise<void> } | void>;

const pollMs = 500;
const keyHelp =
  'Keys: k kill a donor, a add one, c cut the groups apart, h heal them,\n' +
  '      f finish the job and check its answer, q quit';
const quitKeys = new Set(['q', '\u0003', '\u0004']);

const say = (line: string): void =>
  console.log(`${new Date().toLocaleTimeString('en-GB')}  ${line}`);

const network = new DemoNetwork();
let job: PrimeJob;
let isFinishing = false;
let queue: Promise<unknown> = Promise.resolve();

/** One at a time, so that nothing addresses a tab that is being killed. */
function serially<T>(work: () => Promise<T>): Promise<T> {
  const result = queue.then(work);
  queue = result;
  return result;
}

async function until(condition: () => Promise<boolean>): Promise<void> {
  while (!(await serially(condition))) await sleep(pollMs);
}

/** Whether each group other than the submitter's believes that it coordinates the job. */
async function rivalHomes(): Promise<boolean[]> {
  const [, ...others] = (await network.groups()).values();
  return Promise.all(others.map(([donor]) => job.isHomeOf(donor!.page)));
}

async function kill(): ReturnType<Action> {
  const victim = await network.killDonor();
  if (victim === undefined) return say('Only the submitter is left. Press a to add a donor.');
  say(`Killed ${victim.name}. Others take over its items and data.`);
  const isGone = () =>
    network.donors[0]!.page.evaluate(
      (name) => globalThis.lull.peers().every((peer) => peer.name !== name),
      victim.name,
    );
  return { effect: until(isGone) };
}

async function add(): ReturnType<Action> {
  if (network.donors.length >= donorsMax) return say(`The demo runs at most ${donorsMax} donors.`);
  say(`Added ${(await network.addDonor()).name}.`);
}

async function cut(): ReturnType<Action> {
  if (network.isCut) return say('The groups are already cut apart.');
  if ((await network.groups()).size < 2) return say('There is only one group now.');
  await network.cut();
  say('Cut the groups apart. In about half a minute the other one takes the job over.');
  const effect = async () => {
    await until(async () => !network.isCut || (await rivalHomes()).every(Boolean));
    if (network.isCut) say('Both groups now write to the job’s ledger. Press h to heal them.');
  };
  return { effect: effect() };
}

async function heal(): ReturnType<Action> {
  if (!network.isCut) return say('The groups are not cut apart.');
  await network.heal();
  say('Healed the cut. The groups will find each other again.');
  const effect = async () => {
    await until(async () => network.isCut || !(await rivalHomes()).includes(true));
    if (!network.isCut) say('The job has one home again.');
  };
  return { effect: effect() };
}

async function finish(): ReturnType<Action> {
  if (isFinishing) return say('The job is already finishing.');
  isFinishing = true;
  await job.close();
  say(`Finishing the job, which has ${count(await job.committed())} results so far.`);
  const effect = async () => {
    const { items, primes, wrong } = await job.answer();
    say(
      `The ${count(items * numbersPerItem)} numbers from ${count(firstNumber)} on have ${count(primes)} primes.`,
    );
    if (wrong > 0) throw new Error(`${wrong} of ${items} results differ from a sieve's.`);
    say(`A sieve confirms all ${count(items)} results. Starting another job.`);
    await serially(async () => (job = await PrimeJob.submit(network.donors[0]!.page)));
    isFinishing = false;
  };
  return { effect: effect() };
}

const actions: Readonly<Record<string, Action>> = { k: kill, a: add, c: cut, h: heal, f: finish };

async function press(key: string): Promise<void> {
  if (quitKeys.has(key)) process.exit(0);
  const action = actions[key];
  if (action !== undefined) await (await serially(action))?.effect;
  else if (key.trim() !== '') console.log(keyHelp);
}

async function readKeys(): Promise<void> {
  const { stdin } = process;
  if (stdin.isTTY) stdin.setRawMode(true);
  for await (const keys of stdin.setEncoding('utf8') as AsyncIterable<string>) {
    // An arrow key is an escape sequence that ends with a letter.
    if (keys.startsWith('\u001B')) continue;
    for (const key of keys.toLowerCase()) {
      if (stdin.isTTY) press(key).catch(fail);
      else await press(key);
    }
  }
  say('No more keys. The demo runs until it is interrupted.');
}

async function maintain(): Promise<never> {
  for (;;) {
    await serially(() => Promise.all([network.maintainCut(), job.refill()]));
    await sleep(pollMs);
  }
}

function fail(error: unknown): never {
  console.error(`The demo failed: ${error instanceof Error ? error.message : String(error)}`);
  process.exit(1);
}

process.on('exit', () => network.killServer());
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(0));

try {
  say('Starting a server, and donors in headless Chromium.');
  await network.start();
  job = await PrimeJob.submit(network.donors[0]!.page);
  await until(async () => (await job.committed()) > 0 && !(await rivalHomes()).includes(true));
  for (const [group, donors] of await network.groups())
    say(`Group ${group}: ${donors.map(({ name }) => name).join(', ')}`);
  console.log(`\nThey are counting primes. Watch them at ${network.url}/network\n\n${keyHelp}\n`);
  await Promise.all([readKeys(), maintain()]);
} catch (error) {
  fail(error);
}
