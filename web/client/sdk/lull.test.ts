// The public API on full kernels.
import { getEventListeners } from 'node:events';
import { describe, expect, it } from 'vitest';
import { success } from '../../lib/outcome.ts';
import { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import type { Bus } from '../../platform/service.ts';
import { TestGroup, type TestPeer } from '../../kernel/testing/test-group.ts';
import { moduleSourceOf } from './functions/serialize-function.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { lullOf } from './testing/lull-of.ts';

async function groupOf(seed: string, donors: number, delayMs = 1) {
  const group = new TestGroup({
    seed,
    network: { delayMs },
    script: (index) => ({ ms: 20, value: index * 2 }),
  });
  const submitter = await group.start('submitter');
  const donorPeers: TestPeer[] = [];
  for (let i = 0; i < donors; i++) donorPeers.push(await group.start(`donor ${i}`));
  for (const donor of donorPeers) await group.donate(donor);
  await group.joined([submitter, ...donorPeers], donors);
  const lull = lullOf(group, submitter);
  await group.clock.until(() => lull.peers().length > donors, 5_000, 'the view');
  return { group, submitter, donors: donorPeers, lull };
}

const spec = {
  name: 'doubles',
  code: 'export default (n) => 2 * n',
  inputs: { range: [0, 60] as [number, number] },
};

describe('the public API', () => {
  it('runs a map on other peers, returns values in order, and becomes closable', async () => {
    const { group, lull } = await groupOf('map', 2);
    const job = lull.map(((n: number) => 2 * n) as never, [0, 1, 2, 3, 4], { name: 'doubles' });
    expect(job.state).toBe('uploading');
    await group.clock.finish(job.ready);
    expect(job.closable).toBe(true);
    expect(await group.clock.finish(job.values())).toEqual([0, 2, 4, 6, 8]);
    expect(await job.done).toBe('done');
    expect(
      (await group.clock.finish(job.overview())).contributors.reduce(
        (sum, { items }) => sum + items,
        0,
      ),
    ).toBeGreaterThanOrEqual(5);
  });

  it('responds once a new page has met its group, and immediately if the page is alone', async () => {
    const { group, lull } = await groupOf('early', 3, 250);
    const stored = await group.clock.finish(lull.put('a text for others'));
    const { id } = await group.clock.finish(lull.submit(spec));
    const newcomer = lullOf(group, await group.start('newcomer'));
    const [text, job] = [newcomer.get(stored).then((blob) => blob.text()), newcomer.find(id)];
    await group.clock.finish(newcomer.ready);
    expect(newcomer.peers().length).toBeGreaterThan(1);
    expect(await group.clock.finish(text)).toBe('a text for others');
    expect((await group.clock.finish(job)).id).toBe(id);
    const empty = new TestGroup({
      seed: 'nobody',
      network: { delayMs: 250 },
      script: () => ({ ms: 1, value: 0 }),
    });
    const alone = lullOf(empty, await empty.start('alone'));
    const before = empty.clock.now();
    await empty.clock.finish(alone.ready);
    expect(empty.clock.now() - before).toBeLessThan(1_000);
  });

  it('returns one handle per job, even when jobs are listed during submission', async () => {
    const { group, lull } = await groupOf('one handle', 2, 250);
    const seen = new Set<unknown>();
    const job = lull.map(((n: number) => n) as never, { range: [0, 40] });
    await group.clock.until(
      () => {
        for (const one of lull.jobs()) seen.add(one);
        return job.state !== 'uploading';
      },
      30_000,
      'the handing over',
    );
    await group.clock.until(() => lull.jobs().length > 0, 5_000, 'the list');
    for (const one of lull.jobs()) seen.add(one);
    expect([...seen]).toEqual([job]);
  });

  it('writes the current manifest version, with the purpose and the columns', async () => {
    const { group, submitter } = await groupOf('versions', 1);
    const lull = lullOf(group, submitter);
    const manifestOf = async (id: string) =>
      (await group.summary(submitter, id as never))!.manifest;
    const plain = await manifestOf((await group.clock.finish(lull.submit(spec))).id);
    expect(plain.v).toBe(5);
    const purpose = {
      text: 'Finds out which numbers are even.',
      link: 'https://lull.example/even',
    };
    expect(
      await manifestOf((await group.clock.finish(lull.submit({ ...spec, purpose }))).id),
    ).toMatchObject({ purpose });
    const unsafe = { text: 'Look here', link: 'javascript:alert(1)' };
    const submitted = async (table: string) =>
      manifestOf((await group.clock.finish(lull.submit({ ...spec, inputs: { table } }))).id);
    expect(await submitted('a,2020\nx,2\n')).toMatchObject({
      columns: ['a', '2020'],
      input: { kind: 'items', items: 1 },
    });
    await expect(
      group.clock.finish(lull.submit({ ...spec, purpose: unsafe })),
    ).rejects.toMatchObject({ code: 'bad-input' });
  });

  it('is no longer closable once all holders of the job have left', async () => {
    const { group, donors, lull } = await groupOf('left', 1);
    const job = await group.clock.finish(lull.submit({ ...spec, inputs: { range: [0, 100_000] } }));
    expect(job.closable).toBe(true);
    await group.crash(donors[0]!);
    await group.clock.until(() => !job.closable, 30_000, 'the notice to go');
  });

  it('cancels a job whose signal aborts during submission', async () => {
    const { group, submitter, lull } = await groupOf('abort', 2);
    const abort = new AbortController();
    const job = lull.map(((n: number) => n) as never, { range: [0, 40] }, { signal: abort.signal });
    job.ready.catch(() => undefined);
    await group.clock.until(() => job.id !== '', 30_000, 'the id');
    abort.abort();
    await expect(group.clock.finish(job.ready)).rejects.toMatchObject({ code: 'aborted' });
    expect((await group.summary(submitter, job.id as never))?.state).toBe('cancelled');
  });

  it('leaves a finished job alone when its signal fires', async () => {
    const { group, submitter, lull } = await groupOf('late abort', 2);
    const abort = new AbortController();
    const job = lull.map(((n: number) => n) as never, { range: [0, 3] }, { signal: abort.signal });
    const values = await group.clock.finish(job.values());
    abort.abort();
    expect(getEventListeners(abort.signal, 'abort')).toEqual([]);
    await group.clock.advance(5_000);
    expect((await group.summary(submitter, job.id as never))?.state).toBe('done');
    expect(await group.clock.finish(job.values())).toEqual(values);
  });

  it('cancels a job that was announced but could not be queued', async () => {
    const { group, submitter } = await groupOf('not queued', 2);
    const { bus } = submitter.kernel;
    const broken: Bus = {
      ...bus,
      ask: ((...all: Parameters<Bus['ask']>) =>
        all[0] === schedulerContract.queueFirstParts
          ? Promise.resolve({
              ok: false,
              fault: { code: 'unreachable', message: 'no store could be found' },
            })
          : bus.ask(...all)) as Bus['ask'],
    };
    const job = lullOf(group, submitter, broken).map(((n: number) => n) as never, {
      range: [0, 40],
    });
    await expect(group.clock.finish(job.ready)).rejects.toThrow(
      'The job could not be queued: no store could be found',
    );
    expect((await group.summary(submitter, job.id as never))?.state).toBe('cancelled');
  });

  it('finds a job even if the first peer responds with a different one', async () => {
    const { group, lull } = await groupOf('find', 2);
    const job = await group.clock.finish(lull.submit(spec));
    const stranger = await group.start('stranger');
    const { bus } = stranger.kernel;
    const hidden: Bus = {
      ...bus,
      watch: ((
        contract: { name: string },
        publication: string,
        listener: (body: unknown) => void,
        options: never,
      ) =>
        (bus.watch as (...all: unknown[]) => () => void)(
          contract,
          publication,
          (body: unknown) =>
            listener(
              asked || publication !== 'jobs' || contract.name !== 'ledger' ? body : { jobs: [] },
            ),
          options,
        )) as Bus['watch'],
      ask: ((...all: Parameters<Bus['ask']>) => {
        if (all[0] !== ledgerContract.fetchJob) return bus.ask(...all);
        if (!asked) {
          asked = true;
          return Promise.resolve(
            success({
              body: { bytes: Uint8Array.of(1), signature: new Uint8Array(64) },
              buffers: [],
            }),
          );
        }
        return bus.ask(...all);
      }) as Bus['ask'],
    };
    let asked = false;
    const found = lullOf(group, stranger, hidden);
    await group.joined([stranger], 2);
    const got = await group.clock.finish(found.find(job.id)).catch((error: Error) => error.message);
    expect(got).toHaveProperty('id', job.id);
  });

  it('finds the current state of a job even if the first peer queried has just left', async () => {
    const { group, submitter } = await groupOf('just gone', 2, 100);
    const id = await group.submit(submitter, 1_000);
    const begun = await group.clock.finish(lullOf(group, submitter).find(id));
    await group.clock.until(() => begun.progress.committed > 0, 30_000, 'a result');
    await group.clock.finish(begun.pause());
    const { bus } = (await group.start('newcomer')).kernel;
    let gone: unknown;
    const ask = ((...all: Parameters<Bus['ask']>) => {
      const [{ resource }, , options] = all;
      if (resource !== 'clocks') return bus.ask(...all);
      gone ??= options?.peer;
      return options?.peer === gone
        ? Promise.resolve({ ok: false, fault: { code: 'unreachable', message: 'gone' } })
        : bus.ask(...all);
    }) as Bus['ask'];
    const found = await group.clock.finish(lullOf(group, submitter, { ...bus, ask }).find(id));
    expect(gone).toBeDefined();
    expect(found.state).toBe('paused');
  });

  it('reflects a changed setting as soon as the call resolves', async () => {
    const { group, lull } = await groupOf('settings', 1);
    const job = await group.clock.finish(lull.submit({ ...spec, inputs: { range: [0, 100_000] } }));
    await group.clock.finish(job.pause());
    expect(job.state).toBe('paused');
    await group.clock.finish(job.resume());
    expect(job.state).not.toBe('paused');
    await expect(group.clock.finish(job.setPriority(1.5))).rejects.toMatchObject({
      code: 'bad-input',
    });
    await group.clock.finish(job.setPriority(7));
    await group.clock.finish(job.cancel());
    expect(job.state).toBe('cancelled');
  });

  it('accepts a plain list in submit, as in map', async () => {
    const { group, lull } = await groupOf('list', 1);
    const job = await group.clock.finish(
      lull.submit({ code: 'export default (n) => n;', inputs: [7, 8] }),
    );
    expect(job.progress.items).toBe(2);
  });

  it('rejects invalid inputs with a message', async () => {
    const { group, lull } = await groupOf('inputs', 1);
    for (const [inputs, message] of [
      [undefined, 'Inputs must be a list'],
      [new Set([1]), 'Inputs must be a list'],
      [{ items: 'abc' }, 'Inputs must be a list'],
      [{ range: 5 }, 'Inputs must be a list'],
      [{ range: [3, 3] }, 'A range must be two integers'],
      [[], 'The input is empty'],
    ] as const) {
      const job = lull.map(((n: number) => n) as never, inputs as never);
      await expect(group.clock.finish(job.ready)).rejects.toThrow(message);
      expect(job.state).toBe('failed');
    }
  });
});

describe('a function sent as a module', () => {
  const object = {
    plain(n: number) {
      return n + 1;
    },
    withDefault(n: number, add = () => 1) {
      return n + add();
    },
    async later(n: number) {
      return n + 1;
    },
    get(n: number) {
      return n + 1;
    },
  };
  const functions: [string, (n: number) => unknown][] = [
    ['an arrow', (n) => n + 1],
    // oxlint-disable-next-line typescript/no-unnecessary-type-parameters
    ['an async arrow', async (n) => n + 1],
    [
      'an arrow that destructures',
      ((n: number, { one } = { one: 1 }) => n + one) as (n: number) => unknown,
    ],
    [
      'a function',
      function (n: number) {
        return n + 1;
      },
    ],
    [
      'a named async function',
      async function plus(n: number) {
        return n + 1;
      },
    ],
    ['a method', object.plain],
    ['a method with an arrow as a default', object.withDefault],
    ['an async method', object.later],
    ['a method called get', object.get],
  ];

  it.each(functions)('%s behaves the same after serialisation', async (_, fn) => {
    const module: unknown = await import(
      /* @vite-ignore */ `data:text/javascript;charset=utf-8,${encodeURIComponent(moduleSourceOf(fn))}`
    );
    expect(await (module as { default: (n: number) => unknown }).default(41)).toBe(42);
  });

  it('rejects a built-in function', () => {
    expect(() => moduleSourceOf(Math.sqrt)).toThrow('A built-in function cannot be sent');
    expect(() => moduleSourceOf(((n: number) => n).bind(null))).toThrow(
      'A bound function cannot be sent',
    );
  });
});
