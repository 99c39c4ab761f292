// After all tabs close and reopen, apps restart from their keepers' databases with their state
// intact.
import type { Page } from '@playwright/test';
import { hostListApp } from '../../harness/test-apps.ts';
import { callApp, appMembersOf } from '../../harness/app-load.ts';
import { expect, test } from '../../harness/cluster.ts';
import { waitForMembers } from '../../harness/profile.ts';

const game = `
  class Board { size() {} }
  export function onCall(call, state) {
    if (call === 'class') state.board = new Board();
    if (call === 'drift') state.drift = [performance.timeOrigin, performance.now()];
    if (call === 'start') {
      state.players = [(state.current = { score: 0 })];
      state.ids = [crypto.randomUUID(), crypto.getRandomValues(new Uint32Array(1))[0], new Date().toString()];
      state.note = JSON.parse('{"__proto__": 1}');
    }
    state.current.score++;
    return [state.players[0] === state.current, state.ids, Object.keys(state.note), 'board' in state, state.drift];
  }`;

/** Logs enough bytes of calls to trigger a snapshot immediately. */
const fillLog = (page: Page, id: string) =>
  page.evaluate(async (app) => {
    for (let i = 0; i < 34; i++) await globalThis.lull.app(app).call(new Uint8Array(125_000));
  }, id);
const hashesOf = (page: Page, id: string) =>
  page.evaluate(
    async (app) => (await globalThis.lull.app(app).copies()).map(({ hash }) => hash),
    id,
  );

test(
  'apps restart without their owner, with their state and every acknowledged call',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    test.setTimeout(5 * 60_000);
    const owner = await cluster.join();
    const keepers = await Promise.all([1, 2, 3].map(() => cluster.donor()));
    await waitForMembers(owner.page, 4);
    const list = await hostListApp(owner.page);
    const id = await owner.page.evaluate(
      async (code) => (await globalThis.lull.host(code, { access: 'anybody' })).id,
      game,
    );
    for (const app of [list, id])
      await expect.poll(() => hashesOf(owner.page, app), { timeout: 60_000 }).toHaveLength(3);

    await test.step('replicas agree on random values, and a state that cannot be saved is refused', async () => {
      await callApp(owner.page, id, 'start');
      await expect(callApp(owner.page, id, 'class')).rejects.toThrow(/undone.*class Board/);
      await expect.poll(async () => (await hashesOf(owner.page, id)).length).toBe(3);
      expect(new Set(await hashesOf(owner.page, id)).size).toBe(1);
    });

    const evening = await test.step('divergence is reported and repaired', async () => {
      await callApp(owner.page, id, 'drift');
      await fillLog(owner.page, id);
      const error = () => owner.page.evaluate((app) => globalThis.lull.app(app).info!.problem, id);
      await expect.poll(error, { timeout: 90_000 }).toMatch(/different states/);
      await expect
        .poll(async () => new Set(await hashesOf(owner.page, id)).size, { timeout: 60_000 })
        .toBe(1);
      return callApp(owner.page, id, 'read');
    });
    expect(evening).toEqual([true, expect.anything(), ['__proto__'], false, expect.anything()]);
    await expect.poll(() => appMembersOf(owner.page, list)).toHaveLength(3);
    for (let n = 1; n <= 10; n++) await callApp(owner.page, list, n);
    await Promise.all([owner, ...keepers].map(({ profile }) => profile.reopen()));

    await test.step('an owner who returns first cannot wipe the app', async () => {
      const page = await owner.profile.tab(cluster.server.url);
      await page.goto(`${cluster.server.url}/apps/${list}`);
      await page.getByRole('button', { name: 'Restart' }).click();
      await page.getByRole('button', { name: 'Restart app' }).click();
      await expect(page.getByRole('dialog')).toContainText('No keeper of this app is online', {
        timeout: 60_000,
      });
      await page.close();
    });

    const pages = await Promise.all(keepers.map(({ profile }) => profile.tab(cluster.server.url)));
    const wakes = (app: string, call: string) =>
      expect.poll(() => callApp(pages[0]!, app, call).catch(String), { timeout: 90_000 });
    await wakes(list, 'all').toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    await wakes(id, 'read').toEqual(evening);
  },
);
