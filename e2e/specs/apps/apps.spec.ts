// Replicated apps in real tabs: callers see one history, whatever happens to the keepers.
import { readFileSync } from 'node:fs';
import type { Page } from '@playwright/test';
import { contendersProgram, notesProgram } from '../../../worker/engines/testing/line-programs.ts';
import {
  callApp,
  startAppLoad,
  appMembersOf,
  primaryAmong,
  writeWhileKilling,
} from '../../harness/app-load.ts';
import { hostCommandApp } from '../../harness/test-apps.ts';
import { expect, sharedGroup, test } from '../../harness/cluster.ts';
import { builtProgram, preparedProgram } from '../../harness/compiled-programs.ts';
import { donate } from '../../harness/profile.ts';
import { sized } from '../../harness/soak-size.ts';

const upTo = (count: number) => Array.from({ length: count }, (_, i) => i + 1);
const infoOf = (page: Page, id: string) =>
  page.evaluate((app) => globalThis.lull.app(app).info, id);
const hashesOf = (page: Page, id: string) =>
  page.evaluate(
    async (app) => (await globalThis.lull.app(app).copies()).map(({ hash }) => hash),
    id,
  );
const keptBy = (page: Page, id: string, count: number) =>
  expect.poll(() => hashesOf(page, id), { timeout: 60_000 }).toHaveLength(count);
const sandboxesIn = (page: Page) => page.locator('iframe[title="Lull sandbox"]');

/** A layer that lower-cases what a program reads. */
const lowerCase = `export default (call, next) =>
  call.op === 'read' ? { data: next(call).data.map((byte) => (byte >= 65 && byte <= 90 ? byte + 32 : byte)) } : next(call);`;

/** Runs the manual's examples as one script, and checks their documented output. */
async function runExamples(page: Page, compiled: boolean): Promise<void> {
  const manual = readFileSync(new URL('../../../docs/guides/apps.md', import.meta.url), 'utf8');
  const examples = [...manual.matchAll(/^```javascript\n([\s\S]*?)^```$/gm)].map(
    ([, code]) => code!,
  );
  const code = examples.filter((one) => one.includes('programs:') === compiled).join('\n');
  const script = `(async () => { const said = []; const console = { log: (value) => said.push(JSON.stringify(value)) };\n${code}\nreturn said.join(' '); })()`;
  expect(code).toContain('→');
  expect(await page.evaluate(script)).toBe(
    [...code.matchAll(/→ (.*)$/gm)].map(([, printed]) => printed).join(' '),
  );
}

test(
  "the manual's examples print the documented output",
  { tag: '@quick' },
  async ({ cluster }) => {
    await runExamples((await cluster.donorsAndSubmitter(1)).submitter.page, false);
  },
);

test.describe('on three donors', () => {
  const group = sharedGroup(3);

  test('concurrent calls all succeed, except one that never returns', async () => {
    const { submitter } = group;
    const output = await submitter.page.evaluate(async () => {
      const app = await globalThis.lull.host(
        (call: number, state: { sum?: number }) => {
          while (call < 0);
          return (state.sum = (state.sum ?? 0) + call);
        },
        { name: 'A sum', callMs: 1_000 },
      );
      const many = await Promise.all(Array.from({ length: 3_000 }, () => app.call(1)));
      const mixed = await Promise.allSettled([1, 1, -1, 1].map((call) => app.call(call)));
      await app.end();
      return {
        last: many.at(-1),
        mixed: mixed.map((one) => (one.status === 'fulfilled' ? one.value : String(one.reason))),
      };
    });
    expect(output).toEqual({
      last: 3_000,
      mixed: [3_001, 3_002, expect.stringMatching(/long|time/i), 3_003],
    });
  });

  test('a compiled app keeps its memory through new settings and layers and its files through an upgrade, and answers only those invited', async () => {
    const { donors, submitter } = group;
    const { page } = submitter;
    const id = await hostCommandApp(
      page,
      'notes',
      { notes: await notesProgram() },
      { replicas: 1, layers: [{ kind: 'module', path: 'lower.js', code: lowerCase }] },
    );
    expect(await callApp(page, id, 'first')).toBe('1');
    expect(await callApp(page, id, 'SESSION')).toBe('1');
    await page.evaluate(
      (app) => globalThis.lull.app(app).configure({ callMs: 5_000, layers: [] }),
      id,
    );
    expect(await callApp(page, id, 'session')).toBe('1');
    expect(await callApp(page, id, 'SESSION')).toBe('2');

    const calls = startAppLoad(page, id, (n) => `note ${n}`);
    expect(
      await page.evaluate((app) => globalThis.lull.app(app).upgrade('notes --new'), id),
    ).toEqual({ version: 2, from: 'files' });
    await calls.more(5);
    await calls.stop();
    expect(calls.answers).toEqual(upTo(calls.answers.length).map((n) => String(n + 2)));

    const guest = donors[0]!.page;
    await expect(callApp(guest, id, 'session')).rejects.toThrow(/Ask the owner for a credential/);
    const credential = await page.evaluate((app) => globalThis.lull.app(app).grant('guest'), id);
    const invited = () =>
      guest.evaluate(
        ([app, credential]) => globalThis.lull.app(app, { credential }).call('session'),
        [id, credential] as const,
      );
    expect(Number(await invited())).toBeLessThanOrEqual(calls.answers.length);
    await page.evaluate((app) => globalThis.lull.app(app).revoke('guest'), id);
    await expect(invited()).rejects.toThrow(/revoked/);
    await page.evaluate((app) => globalThis.lull.app(app).end(), id);
  });

  test(
    'two processes, and threads that contend for a lock, are in the same state on all replicas at 100 points',
    { tag: '@soak-only' },
    async () => {
      const { page } = group.submitter;
      const id = await hostCommandApp(page, 'notes | contenders', {
        notes: await notesProgram(),
        contenders: contendersProgram(),
      });
      await keptBy(page, id, 3);
      const states = new Set<unknown>();
      for (const n of upTo(100)) {
        expect(await callApp(page, id, n % 2 === 0 ? 'chance' : `note ${n}`)).toMatch(/^[a-p]{4}$/);
        const hashes = await hashesOf(page, id);
        expect(hashes).toEqual([hashes[0], hashes[0], hashes[0]]);
        states.add(hashes[0]);
      }
      expect(states.size).toBe(100);
    },
  );
});

test(
  'a 64 MiB program moves under load, and leaves a donor whose user returns',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const { donors, submitter } = await cluster.donorsAndSubmitter(2);
    const { page } = submitter;
    const id = await hostCommandApp(
      page,
      'notes',
      { notes: await notesProgram(64) },
      { replicas: 1 },
    );
    const calls = startAppLoad(page, id, (n) => `note ${n}`);
    await calls.more(20);
    const [before] = await appMembersOf(page, id);
    const { to } = await page.evaluate((app) => globalThis.lull.app(app).move(), id);
    await calls.more(20);
    await calls.stop();
    const count = calls.answers.length;
    expect(to).not.toBe(before);
    await expect.poll(() => appMembersOf(page, id)).toEqual([to]);
    expect(calls.answers).toEqual(upTo(count).map(String));
    console.log(`blackout of the move: ${Math.round(Math.max(...calls.tookMs.slice(10)))} ms`);

    const keeper = await primaryAmong(donors, page, id);
    await donate(keeper.page, { idleAfterSeconds: 600, whenBusy: 'yield' });
    await keeper.page.keyboard.press('a');
    await expect(sandboxesIn(keeper.page)).toHaveCount(0);
    expect(await callApp(page, id, 'session')).toBe(String(count));
    await expect
      .poll(() => infoOf(keeper.page, id))
      .toMatchObject({ here: false, members: [before] });
  },
);

test(
  'the SQLite shell loses no write of three users when its primary is killed repeatedly',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    test.setTimeout(20 * 60_000);
    await writeWhileKilling(cluster, {
      async host(page) {
        // Rewriting an unprepared SQLite in the browser takes minutes.
        const path = await sized({ ci: preparedProgram, soak: builtProgram })('sqlite3');
        const program = readFileSync(path).toString('base64');
        await page.evaluate(
          `void (globalThis.sqlite3 = Uint8Array.from(atob('${program}'), (letter) => letter.charCodeAt(0)))`,
        );
        await runExamples(page, true);
        return page.evaluate(async () => {
          const { id } = globalThis.lull.apps()[0]!;
          await globalThis.lull.app(id).configure({ access: 'anybody' });
          return id;
        });
      },
      write: (text) => `INSERT INTO notes VALUES ('${text}');`,
      read: 'SELECT text FROM notes ORDER BY rowid;',
      rows: (answer) => String(answer).split('\n'),
      kills: sized({ ci: 1, soak: 10 }),
    });
  },
);
