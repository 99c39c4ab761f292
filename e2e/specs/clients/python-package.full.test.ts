// The Python client as pip installs it, where it needs no donor.
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, stat, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { issueCertificate } from '../../../signaling/lan/issue-certificate.ts';
import { browserPaths } from '../../../web/client/node/chromium/browser-paths.mjs';
import { buildVersion } from '../../../web/dev/build/build-version.ts';
import { cachedDeno } from '../../harness/deno.ts';
import { openShell, startSite } from '../../harness/process-fixtures.ts';
import { installFromSite, python, root, succeed } from '../../harness/python-install.ts';
import { sized } from '../../harness/soak-size.ts';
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

test('it names what is missing: a runtime, the npm package, and then Chromium', async () => {
  const [site, shell] = [await startSite(), await openShell()];
  await installFromSite(shell, site);
  const errorOf = async (...args: string[]) =>
    (await shell.run(['venv/bin/lull', ...args], { PATH: '/nowhere', LULL_URL: site })).stderr;
  expect(await errorOf('jobs')).toMatch(/found neither.*\n {2}uv pip install .* deno\n$/);
  await symlink(process.execPath, join(shell.folder, 'venv/bin/node'));
  for (const command of ['donors', 'operator'])
    expect(await errorOf(command)).toContain(
      `needs Lull's npm package, and only its Python package is installed. ${site}/examples`,
    );
  // As `npm install` leaves it.
  await mkdir(join(shell.folder, 'node_modules'));
  await symlink(root, join(shell.folder, 'node_modules/lull'));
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

test('on Deno, it trusts the pinned certificate of a classroom, and no other', async () => {
  const shell = await openShell();
  await installFromSite(shell, await startSite());
  const validity = { notBefore: new Date(0), notAfter: new Date(Date.now() + 86_400_000) };
  const pem = await issueCertificate(['127.0.0.1'], validity, true);
  await shell.write({ 'site.pem': pem });
  const file = join(shell.folder, 'site.pem');
  const site = await startSite({ TLS_CERT: file, TLS_KEY: file });
  const env = {
    PATH: dirname((await cachedDeno()).program),
    LULL_URL: site.replace('http', 'https'),
  };
  const jobs = (LULL_CERTIFICATE: string) =>
    shell.run(['venv/bin/lull', 'jobs'], { ...env, LULL_CERTIFICATE });
  expect(await jobs(new X509Certificate(pem).fingerprint256)).toMatchObject({ code: 0 });
  expect((await jobs('ab'.repeat(32))).stderr).toContain('does not match the fingerprint');
});

test("on Node and on Deno, it trusts the authorities of the system's store", async () => {
  const shell = await openShell();
  await installFromSite(shell, await startSite());
  const file = join(shell.folder, 'site.pem');
  const request = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes`;
  await succeed(shell, [
    'sh',
    '-ec',
    `${request} -subj /CN=campus -keyout ca.key -out ca.pem
    ${request} -subj /CN=site -keyout site.key -out site.crt -CA ca.pem -CAkey ca.key -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:false
    cat site.key site.crt >site.pem`,
  ]);
  const site = await startSite({ TLS_CERT: file, TLS_KEY: file });
  const LULL_URL = site.replace(/^http:..[^:]+/, 'https://localhost');
  const withSystemStore = 'mount --bind ca.pem /etc/ssl/certs/ca-certificates.crt';
  const jobs = (runtime: string, ...before: string[]) => {
    const lines = [
      ...before,
      `exec env -i PATH='${dirname(runtime)}' HOME=. LULL_URL=${LULL_URL} venv/bin/lull jobs`,
    ];
    return shell.run(['unshare', '--mount', 'sh', '-ec', lines.join('\n')]);
  };
  const deno = (await cachedDeno()).program;
  const runs = [jobs(deno), jobs(deno, withSystemStore), jobs(process.execPath, withSystemStore)];
  expect((await Promise.all(runs)).map(({ code }) => code)).toEqual([3, 0, 0]);
});

// From a git URL, pip clones the last commit, in which npm installs and builds everything.
test(
  "the repository gives the site's wheel, of less than 15 MB",
  { timeout: 900_000 },
  async () => {
    const shell = await openShell();
    const commit = (await succeed(shell, ['git', '-C', root, 'rev-parse', 'HEAD'])).trim();
    const source = sized({
      ci: join(root, 'web/python'),
      soak: `git+${pathToFileURL(root).href}@${commit}#subdirectory=web/python`,
    });
    await succeed(shell, [
      'python3',
      '-m',
      'pip',
      'wheel',
      '--no-index',
      '--no-build-isolation',
      source,
    ]);
    const wheel = join(shell.folder, `lull-${buildVersion()}-py3-none-any.whl`);
    expect((await stat(wheel)).size).toBeLessThan(15e6);
  },
);
