import { test } from '@playwright/test';
import { expect, openCluster } from './harness/cluster.ts';
import { donate } from './harness/profile.ts';

test("a job reads another group's file, and the cached copy outlives that group", async () => {
  const { cluster, close } = await openCluster({ GROUP_PEERS_MAX: '2' });
  const open = async () => {
    const page = await (await cluster.profile()).tab(cluster.server.url);
    await donate(page);
    return page;
  };
  try {
    const [uploader, holder, submitter] = [await open(), await open(), await open(), await open()];
    const groups = await Promise.all(
      [uploader, submitter].map((page) => page.evaluate(() => globalThis.lull.self.group)),
    );
    expect(groups[0]).not.toBe(groups[1]);
    const file = await uploader.evaluate(() =>
      globalThis.lull.put(Array.from({ length: 500_000 }, (_, i) => i).join(' ')),
    );
    const lookUp = (indexes: number[]) =>
      submitter.evaluate(
        async ({ file, indexes }) => {
          const code = `export default async (n, task) => (await task.text('numbers.txt')).split(' ')[n]`;
          return (
            await globalThis.lull.submit({
              name: 'look-up',
              code,
              inputs: { items: indexes },
              shared: { 'numbers.txt': file },
            })
          ).values();
        },
        { file, indexes },
      );
    expect(await lookUp([0, 250_000, 499_999])).toEqual(['0', '250000', '499999']);
    await Promise.all([uploader.close(), holder.close()]);
    expect(await lookUp([7, 400_000])).toEqual(['7', '400000']);
  } finally {
    await close();
  }
});
