// Default options on a site that others can reach, in real tabs of which one lies.
import { mkdir, symlink } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { expect, openCluster } from '../../harness/cluster.ts';
import { joinLiar } from '../../harness/faulty-donors.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import { cli, test } from '../../harness/shell.ts';

const doubles = Array.from({ length: 12 }, (_, n) => 2 * n);
const nodeClient = new URL('../../../dist/terminal/index.js', import.meta.url);

test(
  'with one liar among three donors, the form, Node and a Python pool get the right answer',
  { tag: '@soak-only' },
  async ({ shell }) => {
    const { cluster, close } = await openCluster({ ORIGINS: 'https://lull.example' });
    try {
      const env = { LULL_URL: cluster.server.url };
      await shell.write({
        'script.mjs': `import { connect } from '${nodeClient.href}';
        const net = await connect();
        console.log(JSON.stringify(await net.map((n) => 2 * n, { range: [0, 12] }).values()));
        await net.close();`,
        'lull.py': await (await fetch(`${cluster.server.url}/lull.py`)).text(),
        'pool.py': `import lull
with lull.Pool() as pool:
    print(pool.map(lambda n: 2 * n, range(12), chunksize=2))
`,
      });
      const bin = join(shell.folder, 'bin');
      await mkdir(bin);
      await symlink(cli, join(bin, 'lull'));
      const [liar, { page }] = await Promise.all([joinLiar(cluster, 0), cluster.join('/jobs/new')]);
      await donate(liar.page);
      await waitForMembers(page, 2);

      await expect(page.getByLabel('Check the results')).toBeChecked();
      await page.getByLabel('Name', { exact: true }).fill('Doubles');
      const code = page.getByLabel('Code', { exact: true });
      await expect(code).toHaveAttribute('contenteditable', 'true');
      await code.fill('export default (n) => 2 * n;');
      await page.getByLabel('Input type').selectOption('Generator');
      await page.getByLabel('Input', { exact: true }).fill('for (let n = 0; n < 12; n++) yield n;');
      await page.getByRole('button', { name: 'Submit job' }).click();
      await expect(page.getByText('with “Check the results” turned off')).toBeVisible();

      await Promise.all([cluster.donor(), cluster.donor()]);
      const [form, node, python] = await Promise.all([
        page.evaluate(() => globalThis.lull.jobs()[0]!.values()),
        shell.run([process.execPath, 'script.mjs'], env),
        shell.run(['python3', 'pool.py'], {
          ...env,
          PATH: `${bin}${delimiter}${process.env['PATH']}`,
        }),
      ]);
      expect(form).toEqual(doubles);
      for (const run of [node, python]) {
        expect(run.code, run.stderr).toBe(0);
        expect(JSON.parse(run.stdout)).toEqual(doubles);
      }
    } finally {
      await close();
    }
  },
);
