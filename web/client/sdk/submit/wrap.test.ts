import { describe, expect, it } from 'vitest';
import { appendsPerJobMax } from '../../../protocol/limits.ts';
import { TestGroup } from '../../../kernel/testing/test-group.ts';
import { deferred } from '../lib/deferred.ts';
import { LullError } from '../errors.ts';
import { lullOf } from '../testing/lull-of.ts';
import type { Inputs, Job, JobState, Lull, Result } from '../../api/types.ts';
import { wrap } from './wrap.ts';
import { Preflight } from '../functions/preflight.ts';

/**
 * Fake jobs that immediately return the first argument squared, to test how calls are distributed
 * over jobs.
 */
class Jobs {
  readonly all: OpenJob[] = [];
  now = 0;
  readonly map = ((code: string, inputs: Inputs, options: { expiresAt: Date }) => {
    const job = new OpenJob(code, options);
    this.all.push(job);
    job.take(inputs);
    return job as unknown as Job;
  }) as unknown as Lull['map'];

  wrap(fn: (...args: never[]) => unknown) {
    return wrap(
      this.map,
      new Preflight(),
      { wall: () => this.now, after: () => () => undefined },
      fn,
    );
  }
}

class OpenJob {
  open = true;
  state: JobState = 'running';
  reason = '';
  readonly ready = Promise.resolve();
  /** Items of the manifest, then of each append. */
  readonly sizes: number[] = [];
  #items = 0;
  #results: Result[] = [];
  #more = deferred<void>();

  constructor(
    readonly code: string,
    readonly options: { expiresAt: Date },
  ) {}

  take(inputs: Inputs): number {
    const { items } = inputs as { items: [number][] };
    if (items.some(([n]) => n < 0))
      throw new LullError('bad-input', 'A negative number cannot be sent.');
    const first = this.#items;
    for (const [n] of items) {
      const index = this.#items++;
      const failure = { error: { name: 'Error', message: 'too large', stack: '', input: [n] } };
      this.#results.push({ index, by: [], tookMs: 0, ...(n > 1e9 ? failure : { value: n * n }) });
    }
    this.sizes.push(items.length);
    this.#wake();
    return first;
  }

  // Results arrive before the append is acknowledged.
  append = async (inputs: Inputs) => this.take(inputs);

  async release() {}

  async close() {
    this.open = false;
    this.end('done');
  }

  end(state: JobState) {
    this.state = state;
    this.#wake();
  }

  async *asCompleted() {
    for (;;) {
      yield* this.#results.splice(0);
      if (this.#results.length > 0) continue;
      if (this.state !== 'running') return;
      await this.#more.promise;
    }
  }

  #wake() {
    this.#more.resolve();
    this.#more = deferred();
  }
}

describe('a wrapped function', () => {
  it('resolves 5 000 sequential calls without exceeding the append limit of any job', async () => {
    const jobs = new Jobs();
    const square = jobs.wrap((n: number) => n * n);
    for (let n = 0; n < 5_000; n++) expect(await square(n)).toBe(n * n);
    expect(jobs.all.length).toBeGreaterThan(1);
    expect(Math.max(...jobs.all.map(({ sizes }) => sizes.length))).toBeLessThan(appendsPerJobMax);
    // Full jobs are closed, so that they end.
    expect(jobs.all.map(({ open }) => open)).toEqual(
      jobs.all.map((job) => job === jobs.all.at(-1)),
    );
  });

  it('batches calls made in the same tick', async () => {
    const jobs = new Jobs();
    const square = jobs.wrap((n: number) => n * n);
    await square(1);
    const numbers = Array.from({ length: 1_000 }, (_, n) => n);
    expect(await Promise.all(numbers.map((n) => square(n)))).toEqual(numbers.map((n) => n * n));
    expect(jobs.all[0]!.sizes).toEqual([1, 1_000]);
  });

  it('rejects only the call that failed or cannot be sent', async () => {
    const square = new Jobs().wrap((n: number) => n * n);
    const calls = await Promise.allSettled([square(2), square(-1), square(1e10), square(3)]);
    expect(calls).toMatchObject([
      { value: 4 },
      { reason: { name: 'LullError', message: 'A negative number cannot be sent.' } },
      { reason: { name: 'ItemError', message: 'too large' } },
      { value: 9 },
    ]);
  });

  it('rolls over to a new job before the current one expires', async () => {
    const jobs = new Jobs();
    const square = jobs.wrap((n: number) => n * n);
    await square(1);
    jobs.now = jobs.all[0]!.options.expiresAt.getTime() - 1;
    expect(await square(2)).toBe(4);
    expect(jobs.all).toHaveLength(2);
  });

  it('rejects calls once it is closed or its job is cancelled', async () => {
    const jobs = new Jobs();
    const closed = jobs.wrap((n: number) => n * n);
    const last = closed(5);
    await closed.close();
    expect(await last).toBe(25);
    await expect(closed(6)).rejects.toMatchObject({ code: 'aborted' });
    const cancelled = jobs.wrap((n: number) => n * n);
    await cancelled(1);
    jobs.all.at(-1)!.end('cancelled');
    await new Promise((resolve) => setImmediate(resolve));
    await expect(cancelled(2)).rejects.toMatchObject({
      code: 'job-ended',
      message: 'The job is cancelled.',
    });
  });

  it('passes the arguments of the call, followed by the task', async () => {
    const jobs = new Jobs();
    await jobs.wrap((a: number, b: number, task: { index: number }) => a * b + task.index)(2, 3);
    const module = (await import(
      `data:text/javascript,${encodeURIComponent(jobs.all[0]!.code)}`
    )) as {
      default: (...all: unknown[]) => unknown;
    };
    expect(module.default([2, 3], { index: 4 })).toBe(10);
  });

  it('resolves each call within the message latency, without waiting for timers', async () => {
    const delayMs = 2;
    const group = new TestGroup({
      seed: 'calls',
      network: { delayMs },
      script: (index) => ({ ms: 1, value: index }),
    });
    const submitter = await group.start('submitter');
    const donor = await group.start('donor');
    await group.donate(donor);
    await group.joined([submitter, donor], 1);
    const { clock } = group;
    const call = lullOf(group, submitter).wrap((n: number) => n);
    expect(await clock.finish(call(0))).toBe(0);
    const took: number[] = [];
    for (let n = 1; n < 20; n++) {
      const began = clock.now();
      expect(await clock.finish(call(n))).toBe(n);
      took.push(clock.now() - began);
    }
    // Eight sequential messages, plus the run time.
    expect(took.toSorted((a, b) => a - b)[10]).toBeLessThanOrEqual(10 * delayMs);
  });
});
