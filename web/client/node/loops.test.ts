// Checks that a loop over a job has every result, or it warns or throws.
import { expect, onTestFinished, test, vi } from 'vitest';
import { ItemError } from '../sdk/errors.ts';
import { describeEachClient } from './testing/each-client.ts';
import { RunningNetwork } from './testing/running-network.ts';

const slowly = (n: number) => new Promise<number>((resolve) => setTimeout(() => resolve(n), 500));

function oddFails(n: number): number {
  if (n % 2) throw new RangeError(`${n} is odd`);
  return n;
}

describeEachClient((connect) => {
  async function open() {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined);
    onTestFinished(() => warn.mockRestore());
    const net = await connect(await RunningNetwork.open('loops', 1));
    return { net, warnings: () => warn.mock.calls.flat() };
  }

  test('loops over an aborted job end with a warning, and each() throws', async () => {
    const { net, warnings } = await open();
    const abort = new AbortController();
    const job = net.map(slowly, { range: [0, 200] }, { signal: abort.signal });
    for await (const _ of job) abort.abort();
    const { length } = await job.results();
    for await (const _ of job.asCompleted());
    for await (const _ of job.stream());
    for await (const _ of job.stream({ warn: false }));
    await expect(job.values()).rejects.toMatchObject({ code: 'job-ended' });
    const message = `The job "slowly" gave only ${length} of 200 results. It was cancelled.`;
    expect(warnings()).toEqual(Array(4).fill(expect.stringMatching(/only \d+ of 200.*cancelled/)));
    const loop = async () => {
      for await (const _ of job.each({ order: 'completed' }));
    };
    await expect(loop()).rejects.toMatchObject({ code: 'job-ended', message });
  });

  test('an open job that is cancelled is incomplete, even if no item lacks its result', async () => {
    const { net, warnings } = await open();
    const job = net.map(slowly, [1], { open: true });
    const loop = async () => {
      for await (const _ of job.each()) await job.cancel();
    };
    await expect(loop()).rejects.toMatchObject({ code: 'job-ended' });
    await job.results();
    expect(warnings()).toEqual([
      expect.stringContaining('1 of 1 or more results. It was cancelled.'),
    ]);
  });

  test('the warning names the limit at which a job has failed', async () => {
    const { net, warnings } = await open();
    const job = net.map(oddFails, { range: [0, 4_000] }, { failuresMax: 1 });
    const { length } = await job.results();
    expect(warnings()).toEqual([
      expect.stringContaining(`only ${length} of 4000 results. ${job.reason}`),
    ]);
    expect(job.reason).toContain('failed');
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

  test('an object that one item holds twice causes a warning, unlike one that items share', async () => {
    const { net, warnings } = await open();
    const point = { x: 1 };
    await net.map(({ from }) => from.x, [{ from: point }, { from: point }]).values();
    expect(warnings()).toEqual([]);
    await net.map(({ from, to }) => from === to, [{ from: point, to: point }]).values();
    expect(warnings()).toEqual([expect.stringContaining('occurs twice')]);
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
