// The README's story, with nothing configured.
import { chmod, readdir } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { expect } from '@playwright/test';
import { openDefaultDonor } from '../../harness/default-donor.ts';
import { examplesOf } from '../../harness/markdown-examples.ts';
import { siteWithWheels } from '../../harness/python-wheels.ts';
import { startServer } from '../../harness/server.ts';
import { cli, test } from '../../harness/shell.ts';

const [script] = examplesOf(new URL('../../../docs/guides/python.md', import.meta.url));
const frequencies = [11, 23, 37, 41];
const length = 4_096;
const wave = (frequency: number) =>
  Array.from({ length }, (_, at) => Math.sin((2 * Math.PI * frequency * at) / length)).join('\n');

test(
  "the Python guide's script finishes on a background tab that only started donating",
  { tag: '@alone' },
  async ({ shell }) => {
    const server = await startServer(await siteWithWheels());
    const donor = await openDefaultDonor(server.url, 'chromium');
    try {
      await shell.write({
        ...Object.fromEntries(frequencies.map((one) => [`data/${one}.txt`, wave(one)])),
        'script.py': script!.code,
        'lull.py': await (await fetch(`${server.url}/lull.py`)).text(),
        'bin/lull': `#!/bin/sh\nexec "${process.execPath}" "${cli}" "$@"\n`,
      });
      await chmod(join(shell.folder, 'bin/lull'), 0o755);
      const PATH = `${join(shell.folder, 'bin')}${delimiter}${process.env['PATH']}`;
      const { stdout, stderr } = await shell.run(['python3', 'script.py'], {
        PATH,
        LULL_URL: server.url,
      });
      expect(stdout, stderr).toBe(`[${frequencies.join(', ')}]\n`);
      expect(await readdir(join(shell.folder, 'results'))).toHaveLength(frequencies.length);
    } finally {
      await donor.close();
      await server.stop();
    }
  },
);
