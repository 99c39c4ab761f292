// The Python client as pip installs it, where it needs no donor.
import { existsSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { browserPaths } from '../../../web/client/node/chromium/browser-paths.mjs';
import { buildVersion } from '../../../web/dev/build/build-version.ts';
import { openShell, startSite } from '../../harness/process-fixtures.ts';
import {
  installFromSite,
  pipInstall,
  python,
  root,
  succeed,
  wheel,
} from '../../harness/python-install.ts';
import { lull } from '../../harness/user-shell.ts';

test('work for a private network uses only a gateway of that network', async () => {
  const [site, shell] = [await startSite(), await openShell()];
  await installFromSite(shell, site);
  const inviteOf = (byte: string) => `${site}/#join=${byte.repeat(32)}`;
  await shell.start(lull('gateway', '--url', inviteOf('ab'))).prints('The gateway is at');
  const listApps = (invite: string) =>
    shell.run([python, '-c', `import lull; lull.site = "${invite}"; lull.apps()`]);
  expect(await listApps(inviteOf('ab'))).toMatchObject({ code: 0, stderr: '' });
  expect(await listApps(inviteOf('cd'))).toMatchObject({
    code: 0,
    stderr: 'lull: starting the gateway\n',
  });
});

test('without a site or a browser, it says that Chromium is needed', async () => {
  const [site, shell] = [await startSite(), await openShell()];
  await installFromSite(shell, site);
  await symlink(process.execPath, join(shell.folder, 'venv/bin/node'));
  // In namespaces of its own, with the browsers hidden, and without apt-get on the PATH.
  const browsers = browserPaths(process.platform, process.env).filter(
    (path) => path !== undefined && existsSync(path),
  );
  const hide = browsers.map((path) => `mount --bind /dev/null '${path}'`);
  const submit = `PATH="$PWD/venv/bin" CHROMIUM= python -c 'import lull; lull.Executor().submit(abs, 1)'`;
  const { stderr } = await shell.run([
    'unshare',
    '--net',
    '--mount',
    'sh',
    '-ec',
    ['ip link set lo up', ...hide, submit].join('\n'),
  ]);
  expect(stderr).toMatch(
    /LullError: Could not start a gateway: .*Chromium was not found: install it/,
  );
});

// pip clones the last commit. Its build backend is the system's, because CI has no package index.
test('the repository gives the same package as the site', async () => {
  const [site, shell] = [await startSite(), await openShell()];
  await installFromSite(shell, site);
  const commit = (await succeed(shell, ['git', '-C', root, 'rev-parse', 'HEAD'])).trim();
  const url = `git+${pathToFileURL(root).href}@${commit}#subdirectory=web/python`;
  await succeed(shell, [
    'python3',
    '-m',
    'pip',
    'wheel',
    '--no-index',
    '--no-build-isolation',
    url,
  ]);
  const describe = `import importlib.metadata as m, lull
print(lull.Executor, [m.metadata("lull")[key] for key in ("Version", "Summary", "Requires-Python")])
print(sorted(str(f) for f in m.files("lull") if f.parts[0] == "lull"))`;
  const fromSite = await succeed(shell, [python, '-c', describe]);
  await succeed(shell, [...pipInstall, wheel]);
  const fromRepository = await succeed(shell, [python, '-c', describe]);
  expect(fromRepository.replace(manifest.version, buildVersion())).toBe(fromSite);
  // The site's build replaces another of the same release.
  await succeed(shell, [...pipInstall, `${site}/${wheel}`]);
  expect(await succeed(shell, [python, '-c', describe])).toBe(fromSite);
});
