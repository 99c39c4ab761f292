// A lab's night in real processes: `lull start --invite`, `lull backup`, and a restore.
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import { lull, test } from '../../harness/shell.ts';

const compute = (n: number) => `${n * n} `.repeat(200 * n);

test(
  'a job submitted with no tab open is collected from a backup, at another address',
  { tag: '@soak-only' },
  async ({ shell }) => {
    const startSite = async (folder: string, thousandCalls: number) => {
      const command = lull('start', '--invite', '--port', '0', '--directory', folder);
      const site = shell.start(command, {
        LULL_DEBUG: '1',
        RATES: JSON.stringify({ unit: 'EUR', thousandCalls }),
      });
      await site.prints(' keeps ');
      shell.env['LULL_URL'] = /http\S+#join=\S+/.exec(site.output.stdout)![0];
      return { ...site, link: new URL(shell.env['LULL_URL']) };
    };
    const startDonor = async () => {
      const donor = shell.start(lull('donors', '1'));
      await donor.prints('All are donating');
      return donor.output.stdout;
    };
    const stdout = Array.from({ length: 20 }, (_, n) => `"${compute(n)}"\n`).join('');
    await shell.write({ 'compute.mjs': `export default ${String(compute)};` });

    const site = await startSite('lab', 100);
    const submitted = await shell.run(lull('map', 'compute.mjs', '--range', '0..20', '--detach'));
    expect(submitted).toMatchObject({ code: 0 });
    const id = submitted.stdout.trim();
    const donorName = await startDonor();
    await site.prints(`${id} is stored in full`);
    const deleted = await shell.run(lull('map', 'compute.mjs', '--range', '0..10'));
    expect(await shell.run(lull('delete', /job (\w{64})/.exec(deleted.stderr)![1]!))).toMatchObject(
      {
        code: 0,
      },
    );
    expect(await shell.run(lull('backup', 'monday', '--directory', 'lab'))).toMatchObject({
      code: 0,
    });
    await shell.close();
    await rm(join(shell.folder, 'lab'), { recursive: true });

    await cp(join(shell.folder, 'monday'), join(shell.folder, 'restored'), { recursive: true });
    const restored = await startSite('restored', 900);
    expect(restored.link.hash).toBe(site.link.hash);
    expect(await shell.run(lull('results', id))).toMatchObject({ code: 0, stdout });
    // On another machine, only the backup has the deleted job's statement, and the earlier rates.
    const usage = await shell.run(lull('usage', '--json'), {
      XDG_DATA_HOME: join(shell.folder, 'laptop'),
    });
    expect(JSON.parse(usage.stdout)).toMatchObject({
      complete: true,
      total: { calls: 30, cost: 3 },
    });
    // The donor's profile follows the network to its new port.
    expect(await startDonor()).toBe(donorName);
  },
);
