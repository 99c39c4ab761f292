// Generated sequences of the connection's own calls have the same outcomes in a page, in Node and
// through a frame, also with the arguments that untyped code may pass. client-agreement.test.ts does
// the same for the calls of one job.
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { sized } from '../../../e2e/harness/soak-size.ts';
import type { App } from '../api/app-types.ts';
import type { Job, Lull, ObjectRef } from '../api/types.ts';
import { RunningNetwork } from './testing/running-network.ts';

/** What a sequence starts with. */
interface Context {
  readonly net: Lull;
  readonly file: ObjectRef;
  /** No job uses it, so whether it can be deleted does not depend on timing. */
  readonly spare: ObjectRef;
  readonly job: Job;
  readonly app: App;
}
type Call = (context: Context) => unknown;

class Point {
  x = 1;
  get double() {
    return 2 * this.x;
  }
}

const same = 'export default (item) => item';
const untyped = (value: unknown) => value as never;
const inDays = (days: number) => new Date(Date.now() + days * 86_400_000);

/** Makes one call for each argument, named after both. */
const withEach = (
  method: string,
  call: (context: Context, argument: never) => unknown,
  all: Record<string, Call>,
) =>
  Object.entries(all).map(([name, argumentOf]): [string, Call] => [
    `${method}: ${name}`,
    (context) => call(context, untyped(argumentOf(context))),
  ]);

const nonsense = { nothing: () => undefined, null: () => null, number: () => 7, text: () => '7' };
const references: Record<string, Call> = {
  ...nonsense,
  reference: ({ spare }) => spare,
  id: ({ spare }) => spare.object,
  'reference with more': ({ spare }) => ({ ...spare, label: 'mine' }),
  'reference with less': ({ spare }) => ({ object: spare.object }),
};
const inputs: Record<string, Call> = {
  ...nonsense,
  empty: () => [],
  'empty object': () => ({}),
  instance: () => [new Point()],
  function: () => [1, () => 2],
  'list with more': () => ({ items: [1], label: 'mine' }),
  'no list': () => ({ items: 1 }),
  range: () => ({ range: [1, 3] }),
  'range with more': () => ({ range: [1, 3], step: 2 }),
  'range of one': () => ({ range: [1] }),
  'range of three': () => ({ range: [1, 5, 2] }),
  'range of texts': () => ({ range: ['1', '3'] }),
  'range and list': () => ({ range: [1, 3], items: [7] }),
  lines: ({ file }) => ({ lines: file }),
  'lines by id': ({ file }) => ({ lines: file.object }),
  'lines of a text': () => ({ lines: 'a\nb' }),
  chunks: ({ file }) => ({ chunks: file, bytes: 3 }),
  'chunks without a size': ({ file }) => ({ chunks: file }),
  table: ({ file }) => ({ table: file }),
  'no table': () => ({ table: 7 }),
  'table with more': () => ({ table: 'a\n1', seperator: ';' }),
  'no files': () => ({ files: [1] }),
  copy: ({ job }) => ({ job: job.id }),
  'copy of a handle': ({ job }) => ({ job }),
  'copy of nothing': () => ({ job: 'a' }),
  'copy with more': ({ job }) => ({ job: job.id, failed: undefined }),
  results: ({ job }) => ({ results: job }),
  'results with more': ({ job }) => ({ results: job.id, failed: true }),
};
const jobOptions: Record<string, Call> = {
  ...nonsense,
  unknown: () => ({ prority: 1 }),
  'unknown function': () => ({ onProgress: () => undefined }),
  'instance as args': () => ({ args: new Point() }),
  'function as args': () => ({ args: () => 1 }),
  'function as reduce': () => ({ reduce: (values: unknown) => values }),
  'number as name': () => ({ name: 7 }),
  'text as expiry': () => ({ expiresAt: '2030-01-01' }),
  'past expiry': () => ({ expiresAt: inDays(-1) }),
  'aborted signal': () => ({ signal: AbortSignal.abort() }),
  'shared file': ({ file }) => ({ shared: { 'a.txt': file } }),
  'shared number': () => ({ shared: { 'a.txt': 7 } }),
};
const fileOptions: Record<string, Call> = {
  ...nonsense,
  unknown: () => ({ nmae: 'a' }),
  'long name': () => ({ name: 'a'.repeat(300), type: 'b'.repeat(300) }),
  'number as name': () => ({ name: 7 }),
  'past expiry': () => ({ expiresAt: inDays(-1) }),
  'aborted signal': () => ({ signal: AbortSignal.abort() }),
};
const appOptions: Record<string, Call> = {
  ...nonsense,
  unknown: () => ({ nmae: 'a' }),
  'instance as args': () => ({ args: new Point() }),
};

const described = ({ size, name, type }: ObjectRef) => ({ size, name, type });
/** This network's sandbox answers with the whole request. */
const callIn = (answer: unknown) => (answer as { call: unknown }).call;
const calls = new Map<string, Call>([
  ...withEach('inputs', ({ net }, given) => net.map(same, given).values(), inputs),
  ...withEach('options', ({ net }, given) => net.map(same, [1], given).values(), jobOptions),
  ...withEach('code', ({ net }, given) => net.map(given, [1]).ready, {
    ...nonsense,
    file: ({ file }) => file,
  }),
  ...withEach('submit', ({ net }, given) => net.submit(given), {
    ...nonsense,
    'no code': () => ({ inputs: [1] }),
    'no inputs': () => ({ code: same }),
  }),
  ...withEach('find', async ({ net }, given) => (await net.find(given)).name, {
    ...nonsense,
    id: ({ job }) => job.id,
    handle: ({ job }) => job,
  }),
  ...withEach('put', ({ net }, given) => net.put(given).then(described), {
    ...nonsense,
    buffer: () => new ArrayBuffer(3),
    floats: () => new Float32Array(3),
    file: () => new File(['a'], 'a.txt', { type: 'text/plain' }),
  }),
  ...withEach('put with', ({ net }, given) => net.put('a', given).then(described), fileOptions),
  ...withEach('get', async ({ net }, given) => (await net.get(given)).text(), references),
  ...withEach(
    'get with',
    async ({ net, file }, given) => (await net.get(file, given)).text(),
    fileOptions,
  ),
  ...withEach('deleteFile', ({ net }, given) => net.deleteFile(given), references),
  ...withEach('usage', async ({ net }, given) => (await net.usage(given)).by, {
    ...nonsense,
    unknown: () => ({ giver: 'a' }),
    job: ({ job }) => ({ of: job.id }),
    'no month': () => ({ month: 'March' }),
  }),
  ...withEach('roster', async ({ net }, given) => typeof (await net.roster(given)), nonsense),
  ...withEach('host', async ({ net }, given) => (await net.host(given)).end(), nonsense),
  ...withEach(
    'host with',
    async ({ net }, given) => (await net.host(same, given)).end(),
    appOptions,
  ),
  ...withEach('app', ({ net }, given) => net.app(given).id, nonsense),
  ...withEach(
    'app with',
    ({ net, app }, given) => net.app(app.id, given).call(1).then(callIn),
    appOptions,
  ),
  ...withEach('call', ({ app }, given) => app.call(given).then(callIn), {
    ...nonsense,
    instance: () => new Point(),
    function: () => () => 1,
  }),
  ...withEach('configure', ({ app }, given) => app.configure(given), appOptions),
  ...withEach('upgrade with', ({ app }, given) => app.upgrade(same, given), appOptions),
  ...withEach('revoke', ({ app }, given) => app.revoke(given), nonsense),
]);

/** A port refuses to carry these before the SDK can say what else is wrong with them. */
const isUnsendable = (callName: string) => /function|handle/.test(callName);

async function outcomeOf(callName: string, context: Context): Promise<unknown> {
  try {
    return { callName, value: await calls.get(callName)!(context) };
  } catch (error) {
    const { name, code, message } = error as Error & { code?: string };
    expect(name, `${callName}: ${message}`).toBe('LullError');
    // Each client has its own ids.
    const said = isUnsendable(callName) ? '' : message.replaceAll(/\b[0-9a-f]{8,}/g, 'ID');
    return { callName, code, said };
  }
}

async function run(net: Lull, sequence: readonly string[]): Promise<unknown[]> {
  const job = net.map(same, [1, 2]);
  const [file, spare, app] = await Promise.all([
    net.put('1,2\n3,4\n'),
    net.put('spare'),
    net.host(same),
    job.done,
  ]);
  const outcomes: unknown[] = [];
  for (const name of sequence) outcomes.push(await outcomeOf(name, { net, file, spare, job, app }));
  await app.end();
  return outcomes;
}

test('every client accepts and refuses the same arguments', async () => {
  const network = await RunningNetwork.open('arguments', 1);
  const clients = [network.inPage(), await network.inNode(), await network.throughFrame()];
  const sequences = fc.shuffledSubarray([...calls.keys()], { minLength: calls.size });
  await fc.assert(
    fc.asyncProperty(sequences, async (sequence) => {
      const [inPage, ...others] = await Promise.all(clients.map((net) => run(net, sequence)));
      for (const other of others) expect(other).toEqual(inPage);
    }),
    { numRuns: sized({ ci: 1, soak: 5 }), endOnFailure: true },
  );
});
