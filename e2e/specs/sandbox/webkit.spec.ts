// WebKit cannot stop WebAssembly, so a donor there must never start any.
import { expect, test } from '@playwright/test';
import { startServer, type Server } from '../../harness/server.ts';
import { openInWebKit, type WebKitTab } from '../../harness/webkit.ts';

let server: Server;
let tab: WebKitTab;

test.beforeAll(async () => {
  server = await startServer();
  tab = await openInWebKit(server.port);
});
test.afterAll(async () => {
  await tab?.close();
  await server?.stop();
});

test('a donor in WebKit runs JavaScript without WebAssembly, and declines Python', async () => {
  const found = await tab.evaluate(async () => {
    await globalThis.lull.donate(true, { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' });
    return globalThis.lull
      .map("export default () => 'Web' + 'Assembly' in globalThis", [0])
      .values();
  });
  expect(found).toEqual([false]);

  const id = await tab.evaluate(async () => {
    const code = 'def run(item, task):\n    while True: pass';
    const inputs = { items: [0] };
    return (await globalThis.lull.submit({ name: 'Endless', runtime: 'python', code, inputs })).id;
  });
  await expect
    .poll(() => tab.evaluate(async (job) => (await globalThis.lull.job(job)!.status()).message, id))
    .toContain('missing the runtime');
  await expect
    .poll(() => tab.evaluate(() => document.body.textContent))
    .toContain('This browser cannot stop WebAssembly');
});
