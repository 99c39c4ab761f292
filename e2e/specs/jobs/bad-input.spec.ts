// Bad input and broken environments produce a clear message, and no lost or duplicated item.
import type { Page } from 'playwright';
import {
  collectJobResults,
  expect,
  sharedGroup,
  submitRange,
  test,
} from '../../harness/cluster.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';

// Missing from TypeScript's browser declarations.
declare const Float16Array: Float32ArrayConstructor;

test.describe('a job on two donors', () => {
  const group = sharedGroup(2);
  let page: Page;
  test.beforeEach(() => void ({ page } = group.submitter));

  test('code that cannot be loaded fails the job with the reason', async () => {
    for (const [code, reason] of [
      ['export default (item => item', /SyntaxError|Unexpected|missing/i],
      ['throw new Error("not today"); export default (item) => item;', /not today/],
      ['export const run = (item) => item;', /default/i],
    ] as const) {
      const job = await submitRange(page, 'Cannot be loaded', code, 20);
      const state = await page.evaluate((id) => globalThis.lull.job(id)!.done, job);
      expect(state).toBe('failed');
      expect(await page.evaluate((id) => globalThis.lull.job(id)!.reason, job)).toMatch(reason);
    }
  });

  test('items that throw, hang or return an unserialisable value fail individually with input, message and stack', async () => {
    const code = `export default function strange(item) {
      if (item === 13) throw new TypeError('thirteen is unlucky');
      if (item === 21) for (;;);
      if (item === 34) return () => item;
      if (item === 55) return new Uint8Array(300 * 1024 * 1024);
      if (item === 57) return { secret: Symbol('no') };
      return item;
    }`;
    const job = await page.evaluate(
      async (text) =>
        (
          await globalThis.lull.submit({
            name: 'Strange',
            code: text,
            inputs: { range: [0, 60] },
            limits: { itemMs: 700 },
          })
        ).id,
      code,
    );
    const { state, results } = await collectJobResults(page, job);
    expect(state).toBe('done');
    expect(results.map(({ index }) => index)).toEqual(
      Array.from({ length: 60 }, (_, index) => index),
    );
    const failed = new Map(
      results.flatMap((result) =>
        'error' in result ? [[result.index, result.error] as const] : [],
      ),
    );
    expect([...failed.keys()]).toEqual([13, 21, 34, 55, 57]);
    expect(failed.get(13)).toMatchObject({ message: 'thirteen is unlucky', input: 13 });
    expect(failed.get(13)!.stack).toContain('strange');
    expect(failed.get(21)!.message).toMatch(/longer than|too long|time/i);
    expect(failed.get(34)!.message).toMatch(/function/i);
    expect(failed.get(55)!.message).toMatch(/large|MiB|bytes/i);
    for (const result of results) if ('value' in result) expect(result.value).toBe(result.index);
    expect(await page.evaluate((id) => globalThis.lull.job(id)!.progress.failed, job)).toBe(5);
    await expect(page.evaluate((id) => globalThis.lull.job(id)!.values(), job)).rejects.toThrow(
      /5 of 60 items failed/,
    );
  });

  test('files, images and numbers survive as input, arguments and results; other values are rejected with their path', async () => {
    const seen = await page.evaluate(async () => {
      const file = new File(['ant\nbee'], 'insects.txt', { type: 'text/plain' });
      const picture = new ImageData(new Uint8ClampedArray([1, 2, 3, 4]), 1, 1);
      const given = [
        file,
        picture,
        new Float16Array([1.5]),
        -0,
        `\uFEFF${'x'.repeat(300)}`,
      ] as const;
      const back = await globalThis.lull.map((value) => value, given).values();
      const [text, , halves, zero, marked] = back as [
        File,
        ImageData,
        Float32Array,
        number,
        string,
      ];
      const made = globalThis.lull.map(
        async (name: string, task) =>
          new File([await (task.args as File).slice(0, 3).text(), new Uint8Array([33])], name, {
            type: 'a/b',
          }),
        ['made.txt'],
        { args: file },
      );
      const [other] = (await made.values()) as [File];
      const bad = await globalThis.lull
        .map((item: string) => ({ rows: [item.matchAll(/\d/g)] }), ['a1'])
        .results();
      const deep = Array.from({ length: 5_000 }).reduce<unknown>((inside) => [inside], 1);
      const reasonOf = (inputs: readonly unknown[]) =>
        globalThis.lull
          .map((item) => item, inputs)
          .ready.then(
            () => 'taken',
            (error: Error) => error.message,
          );
      return {
        text: [text instanceof File, text.name, text.type, await text.text()],
        picture: back[1] instanceof ImageData && [...back[1].data],
        halves: halves instanceof Float16Array && [...halves],
        zero: Object.is(zero, -0),
        marked: marked === given[4],
        other: [other.name, other.type, await other.text()],
        bad: bad.map((result) => 'error' in result && result.error.message),
        refused: [await reasonOf([1, deep]), await reasonOf([1, { days: new Set([1]).values() }])],
      };
    });
    expect(seen).toEqual({
      text: [true, 'insects.txt', 'text/plain', 'ant\nbee'],
      picture: [1, 2, 3, 4],
      halves: [1.5],
      zero: true,
      marked: true,
      other: ['made.txt', 'a/b', 'ant!'],
      bad: ['The result cannot be sent: an iterator (make it a list, as in [...it]) at .rows[0].'],
      refused: [
        'Item 1 cannot be sent: something nested more than 100 levels deep.',
        'Item 1 cannot be sent: an iterator (make it a list, as in [...it]) at .days.',
      ],
    });
  });
});

// In CI, adapters.spec.ts fills a real quota, and stall-monitor.test.ts finishes a job after
// stores were full.
test(
  'a full disk loses nothing: the donor reports it and the job finishes',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const { submitter } = await cluster.donorsAndSubmitter(1);
    // Before the first visit, because the browser caches the quota that it finds then.
    const profile = await cluster.profile({ browser: 'own' });
    const blank = await profile.context.newPage();
    const session = await profile.context.newCDPSession(blank);
    await session.send('Storage.overrideQuotaForOrigin', {
      origin: cluster.server.url,
      quotaSize: 400_000,
    });
    const full = await profile.tab(`${cluster.server.url}/`);
    await donate(full);
    await waitForMembers(submitter.page, 3);
    // Watch from the start: the message disappears once space is freed.
    const output = full
      .getByText(/full|no more room|no room/i)
      .first()
      .waitFor({ timeout: 120_000 })
      .then(
        () => true,
        () => false,
      );
    const job = await submitter.page.evaluate(async () => {
      const code = 'export default (item) => new Uint8Array(50000).fill(item);';
      return (
        await globalThis.lull.submit({ name: 'Large results', code, inputs: { range: [0, 60] } })
      ).id;
    });
    const { state, results } = await collectJobResults(submitter.page, job);
    expect(state).toBe('done');
    expect(results).toHaveLength(60);
    expect(await output).toBe(true);
  },
);

test.describe('on a site without a relay', () => {
  test.use({ serverEnv: { RELAY_GIB_PER_DAY: '0' } });

  test('a browser without WebRTC shows what is missing and what to do', async ({ cluster }) => {
    const profile = await cluster.profile();
    await profile.context.addInitScript(() => {
      Object.defineProperty(globalThis, 'RTCPeerConnection', { value: undefined });
    });
    const page = await profile.context.newPage();
    await page.goto(cluster.server.url);
    await expect(page.getByText('This browser has no WebRTC')).toBeVisible();
  });
});

test('a browser whose clock is 20 days off shows a warning, and still donates and submits', async ({
  cluster,
}) => {
  const right = await cluster.join();
  const profile = await cluster.profile();
  await profile.context.addInitScript(() => {
    const Real = Date;
    const now = () => Real.now() + 20 * 86_400_000;
    globalThis.Date = class extends Real {
      constructor(...args: [] | [number]) {
        super(...((args.length === 0 ? [now()] : args) as [number]));
      }
      static override now = now;
    } as DateConstructor;
  });
  const page = await profile.tab(cluster.server.url);
  await expect(page.getByText('This machine’s clock is 20 days ahead of the site’s')).toBeVisible();
  await waitForMembers(page, 2);
  for (const [donor, submitter] of [
    [right.page, page],
    [page, right.page],
  ] as const) {
    await donate(donor);
    const job = await submitRange(
      submitter,
      'Whose clock is wrong',
      'export default (item) => 2 * item;',
      20,
    );
    expect((await collectJobResults(submitter, job)).state).toBe('done');
    await donor.evaluate(() => globalThis.lull.donate(false));
  }
});
