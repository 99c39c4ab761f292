// Checks that a loop over a job has every result, or throws.
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Result } from '../api/types.ts';
import { ItemError } from '../sdk/errors.ts';
import { describeEachClient } from './testing/each-client.ts';
import { RunningNetwork } from './testing/running-network.ts';

const slowly = (n: number) => new Promise<number>((resolve) => setTimeout(() => resolve(n), 500));

function oddFails(n: number): number {
  if (n % 2) throw new RangeError(`${n} is odd`);
  return n;
}

async function collect(results: AsyncIterable<Result>, seen: Result[] = []): Promise<Result[]> {
  for await (const result of results) seen.push(result);
  return seen;
}

describeEachClient((connect) => {
  async function open() {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined);
    onTestFinished(() => warn.mockRestore());
    const network = await RunningNetwork.open('loops', 1);
    return { net: await connect(network), network, warnings: () => warn.mock.calls.flat() };
  }

  test("readers get a Python item's value without its report on files", async () => {
    const { net } = await open();
    const job = net.map((n: number) => ({ 'lull:effects': [n, { missing: ['a.txt'] }] }), [7]);
    expect(await job.values()).toEqual([7]);
    expect(await job.results()).toMatchObject([{ value: 7 }]);
  });

  test('every reader of a cancelled job throws, after the results that exist', async () => {
    const { net, network, warnings } = await open();
    const job = net.map(slowly, { range: [0, 200] });
    for await (const _ of job) {
      await job.cancel();
      break;
    }
    await network.advance(10_000);
    const { length } = await job.results({ partial: true });
    expect(await job.peek(0, 5_000)).toHaveLength(length);
    const message = `The job "slowly" gave only ${length} of 200 results. The job is cancelled.`;
    const error = { code: 'job-ended', message };
    const completed = job.each({ order: 'completed' });
    for (const loop of [job, job.asCompleted(), job.stream(), job.encodedResults(), completed]) {
      const seen: Result[] = [];
      await expect(collect(loop, seen)).rejects.toMatchObject(error);
      expect(seen).toHaveLength(length);
    }
    for (const read of [() => job.results(), () => job.values(), () => job.reduce(() => 0, 0)])
      await expect(read()).rejects.toMatchObject(error);
    expect(warnings()).toEqual([]);
  });

  test('an open job that is cancelled is incomplete, even if no item lacks its result', async () => {
    const { net } = await open();
    const job = net.map(slowly, [1], { open: true });
    const loop = async () => {
      for await (const _ of job) await job.cancel();
    };
    await expect(loop()).rejects.toThrow('1 of 1 or more results. The job is cancelled.');
  });

  test('the error names the limit at which a job has failed', async () => {
    const { net } = await open();
    const job = net.map(oddFails, { range: [0, 4_000] }, { failuresMax: 1 });
    await expect(job.results()).rejects.toThrow(/only \d+ of 4000 results.*failed/);
  });

  test('only the program that withdraws items does not miss them', async () => {
    const { net, network } = await open();
    const job = net.map(slowly, [0, 1, 2], { open: true });
    await job.withdraw({ ranges: [[1, 2]] });
    await job.close();
    expect(await job.results()).toMatchObject([{ value: 0 }, { value: 2 }]);
    const found = await (await connect(network)).find(job.id);
    await expect(found.results()).rejects.toThrow('2 of 3 results. The others were withdrawn.');
  });

  test('the value of a failed item throws, but its result is otherwise plain', async () => {
    const { net } = await open();
    const job = net.map(oddFails, [1]);
    for (const [result] of [await collect(job), await job.results(), await job.peek(0, 1)]) {
      expect(() => Reflect.get(result!, 'value')).toThrow('Item 0: 1 is odd');
      expect(['error' in result!, 'value' in result!]).toEqual([true, false]);
      expect(structuredClone(result)).toEqual(JSON.parse(JSON.stringify(result)));
    }
  });

  test('appends and close take effect in the order of their calls', async () => {
    const { net } = await open();
    const job = net.map(oddFails, [0], { open: true });
    const late = { results: net.map(slowly, [2]) };
    const calls = [job.append(late), job.append([4]), job.close(), job.append([6])];
    expect(await Promise.allSettled(calls)).toMatchObject([
      { value: 1 },
      { value: 2 },
      { status: 'fulfilled' },
      { reason: { message: 'The job is closed.' } },
    ]);
    expect(await job.values()).toEqual([0, 2, 4]);
  });

  test('each() throws at a failed item, unless onError takes it', async () => {
    const { net, warnings } = await open();
    const job = net.map(oddFails, [0, 2, 3, 4]);
    const seen: unknown[] = [];
    const loop = async (options = {}) => {
      for await (const { value } of job.each(options)) seen.push(value);
    };
    await expect(loop()).rejects.toBeInstanceOf(ItemError);
    await loop({ onError: ({ message }: ItemError) => seen.push(message) });
    expect(seen).toEqual([0, 2, 0, 2, 'Item 2: 3 is odd', 4]);
    expect(warnings()).toEqual([]);
  });

  test('disposing of a job cancels it, unless it has ended', async () => {
    const { net } = await open();
    const [unfinished, finished] = [net.map(slowly, [1], { open: true }), net.map(slowly, [1])];
    await finished.done;
    const jobs = [net.map(slowly, { results: unfinished }), unfinished, finished];
    for (const job of jobs) await job[Symbol.asyncDispose]();
    expect(jobs.map(({ state }) => state)).toEqual(['failed', 'cancelled', 'done']);
  });

  test('an object that one item holds twice arrives as one', async () => {
    const { net } = await open();
    const point = { x: 1 };
    const job = net.map(({ from, to }) => from === to, [{ from: point, to: point }]);
    expect(await job.values()).toEqual([true]);
  });

  test('with rethrow, a call rejects as a local one would', async () => {
    const { net } = await open();
    const [plain, rethrowing] = [net.wrap(oddFails), net.wrap(oddFails, { rethrow: true })];
    await expect(plain(1)).rejects.toBeInstanceOf(ItemError);
    await expect(rethrowing(1)).rejects.toStrictEqual(new RangeError('1 is odd'));
  });

  test('a signal takes its calls back from the donors, and leaves the others', async () => {
    const { net } = await open();
    const wait = net.wrap(
      (ms: number) => new Promise<number>((resolve) => setTimeout(() => resolve(ms), ms)),
    );
    const abort = new AbortController();
    const abortable = wait.with({ signal: abort.signal });
    expect(await abortable(1)).toBe(1);
    const kept = wait(2);
    const doomed = Array.from({ length: 20 }, () => abortable(50_000).catch(({ code }) => code));
    expect(await kept).toBe(2);
    abort.abort();
    expect(new Set(await Promise.all(doomed))).toEqual(new Set(['aborted']));
    await expect(abortable(1)).rejects.toMatchObject({ code: 'aborted' });
    expect(await wait(3)).toBe(3);
    const [job] = net.jobs();
    await wait[Symbol.asyncDispose]();
    await job!.done;
    expect(job!.progress).toMatchObject({ items: 23, committed: 3, withdrawn: 20 });
  });
});
