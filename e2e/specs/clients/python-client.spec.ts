// The site's /lull.py in desktop Python, through real gateways and donors, against a plain loop.
import { execFile } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from '../../harness/cluster.ts';

const cli = fileURLToPath(new URL('../../../web/terminal/lull.mjs', import.meta.url));

const common = `
import dataclasses, datetime, lull, random, subprocess, sys, warnings

@dataclasses.dataclass
class Fit:
    dose: float
    at: tuple

def fit(item):
    warnings.warn("did not converge")
    return Fit(item["dose"] * 2, (10**18 + 1, item["10"]))

items = [{"dose": 1.0, "10": datetime.date(2024, 12, 25)}]
`;

/** Submits, and reads the results again after another script has run. */
const first = `${common}
results = lull.map(fit, items)
assert repr(results) == repr([Fit(2.0, (10**18 + 1, items[0]["10"]))]), results
subprocess.run([sys.executable, "second.py", results.job.id], check=True)
rows = lull.map(lambda row: repr(row), table="doses.csv", header=1)
assert rows == [repr(row) for row in rows.job.inputs()] == ["{'dose': 1.0, '10': 3}", "{'dose': 2.5, '10': 4}"], rows
rng = random.Random()
draws = [lull.map(lambda _: rng.random(), range(200), seed=1, redundancy=copies) for copies in (1, 2)]
assert draws[0] == draws[1] and len(set(draws[0])) == 200
print(results.job.id, end="")
`;

const second = `${common}
job = lull.job(sys.argv[1])
assert repr((job.inputs(), job.results())) == repr((items, [fit(items[0])]))
assert "did not converge" in job.logs()[0][0]
`;

async function workspace(site: string, files: Readonly<Record<string, string>>) {
  const cwd = test.info().outputPath('scripts');
  await mkdir(join(cwd, 'bin'), { recursive: true });
  await writeFile(
    join(cwd, 'bin', 'lull'),
    `#!/bin/sh\nexec "${process.execPath}" "${cli}" "$@"\n`,
    { mode: 0o755 },
  );
  for (const [name, text] of Object.entries({
    ...files,
    'lull.py': await (await fetch(`${site}/lull.py`)).text(),
  }))
    await writeFile(join(cwd, name), text);
  const PATH = `${join(cwd, 'bin')}${delimiter}${process.env['PATH']}`;
  const env = { ...process.env, PATH, XDG_CONFIG_HOME: join(cwd, 'config'), LULL_URL: site };
  return {
    env,
    run: (program: string, ...args: string[]) => promisify(execFile)(program, args, { cwd, env }),
  };
}

test(
  'two scripts get exact values through their own gateways, and the CSV shows them',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    await Promise.all([cluster.donor(), cluster.donor()]);
    const { run } = await workspace(cluster.server.url, {
      'first.py': first,
      'second.py': second,
      'doses.csv': 'dose,10\n1.0,3\n2.5,4\n',
    });
    const { stdout: job, stderr } = await run('python3', 'first.py');
    expect(stderr.match(/starting the gateway/g)).toHaveLength(2);
    expect(stderr).toMatch(/lull: item 0: first.py:\d+: UserWarning: did not converge/);
    expect((await run('lull', 'results', job, '--csv')).stdout).toContain(
      '2,"[""1000000000000000001"",""2024-12-25""]"',
    );
  },
);

const study = `
import lull, time
def analyse(n):
    time.sleep(3600 if n == 99 else 0)
    if n == 7:
        raise ValueError("bad <b>sample</b>")
    return n * n
with lull.Pool() as pool:
    for call in [pool.apply_async(analyse, (n,)) for n in (6, 7)]:
        call.wait()
    pool.apply(analyse, (99,))
`;

test("a script's link shows its exception, and `lull open` lets the browser cancel it", async ({
  cluster,
}) => {
  await cluster.donor();
  const { env, run } = await workspace(cluster.server.url, { 'study.py': study });
  const script = run('python3', 'study.py');
  const ended = script.catch(({ stderr }: { stderr: string }) => stderr);
  let said = '';
  script.child.stderr!.on('data', (text: string) => (said += text));
  await expect.poll(() => said, { timeout: 90_000 }).toContain('watch the job at');
  const link = /http\S+/.exec(said)![0];

  const { page } = await cluster.join(new URL(link).pathname);
  const failures = page.getByRole('region', { name: 'Failed items' });
  await expect(failures).toContainText('analyse(7)', { timeout: 90_000 });
  await expect(failures).toContainText(/study.py.*ValueError: bad <b>sample<\/b>/s);
  await expect(page.getByRole('button', { name: /Pause|Retry|Download/ })).toHaveCount(0);

  // The "browser" only notes the file that it is given.
  const browser = test.info().outputPath('browser');
  await writeFile(browser, '#!/bin/sh\nprintf %s "$1" > "$0.file"\n', { mode: 0o755 });
  Object.assign(env, { BROWSER: browser });
  await run('lull', 'open', link);
  await page.goto(pathToFileURL(await readFile(`${browser}.file`, 'utf8')).href, {
    waitUntil: 'commit',
  });
  const become = page.getByRole('dialog').getByRole('button', { name: 'Become' });
  await expect(become).toBeVisible();
  expect(page.url()).toBe(link);
  await become.click();
  await page.getByRole('button', { name: 'Pause' }).click();
  await expect(page.getByRole('button', { name: 'Resume' })).toBeVisible();
  await expect(page.getByRole('button', { name: /Retry|rerun/ })).toHaveCount(0);
  await page.getByRole('button', { name: 'Cancel' }).click();
  await page.getByRole('button', { name: 'Cancel job' }).click();
  expect(await ended).toContain('LullError');
  expect(JSON.parse((await run('lull', 'jobs', '--json')).stdout)).toMatchObject({
    state: 'cancelled',
    progress: { committed: 1, failed: 1 },
  });
});

test('an unchanged program computes here and on a donor, and each call prints once', async ({
  cluster,
}) => {
  await cluster.donor();
  const script = new URL('../../../web/python/tests/scripts/both_sides.py', import.meta.url);
  const { run } = await workspace(cluster.server.url, {
    'main.py': await readFile(script, 'utf8'),
  });
  const { stdout, stderr } = await run('python3', '-m', 'lull', '--outputs', 'out', 'main.py', '9');
  const printed = stdout.trim().split('\n').map(Number);
  expect(printed.toSorted((a, b) => a - b)).toEqual([...Array(400).keys()]);
  expect(stderr).toMatch(/donors took \d+ of 400 calls/);
});

const audited = `
import lull
results = lull.map(lambda n: 2 * n, range(60), redundancy="audited", wrongMax=0.2)
assert results == [2 * n for n in range(60)], results
print(results.job.id, end="")
`;

// In CI, audit.test.ts audits in virtual time.
test(
  "the gateway audits a script's job in a browser of its own",
  { tag: '@soak-only' },
  async ({ cluster }) => {
    await cluster.donor();
    const { run } = await workspace(cluster.server.url, { 'audited.py': audited });
    const { stdout: job } = await run('python3', 'audited.py');
    expect(
      (await run('lull', 'results', job, '--full')).stdout.match(/"checked":"audited"/g),
    ).toHaveLength(60);
  },
);
