// One gateway, one store and one donor serve pool after pool, as they would for a night.
import { join } from 'node:path';
import { mergeTests } from '@playwright/test';
import { expect, test as withCluster } from '../../harness/cluster.ts';
import { probed, programGauge, tabGauge } from '../../harness/retained-memory.ts';
import { lull, test as withShell } from '../../harness/shell.ts';

const test = mergeTests(withCluster, withShell);

const pools = 1_000;
const poolsPerSample = 20;
/** Caches fill and empty by themselves, so the least of several samples counts. */
const samplesCompared = 5;
/** A job stays indexed until it expires or makes room. Its inputs and results have 560 kB. */
const bytesPerPoolMax = 40_000;

/** Runs the number of pools that each line of its input names. */
const script = `
import lull, os, sys

def work(data):
    return data + os.urandom(50_000)

done = 0
for line in sys.stdin:
    for _ in range(int(line)):
        inputs = [os.urandom(10_000) for _ in range(8)]
        with lull.Pool() as pool:
            results = pool.map(work, inputs[:4]) + pool.map(work, inputs[4:])
        assert [result[:10_000] for result in results] == inputs
        done += 1
    print(f"Ran {done} pools.", flush=True)
`;

test(
  'a gateway, a store and a donor keep only an index of the pools that they have run',
  { tag: '@soak-only' },
  async ({ cluster, shell }) => {
    test.setTimeout(2 * 3_600_000);
    shell.env['LULL_URL'] = cluster.server.url;
    const store = shell.start(lull('store', '--directory', join(shell.folder, 'store')), probed);
    const gateway = shell.start(lull('gateway'), probed);
    const [donor] = await Promise.all([
      cluster.donor({ headless: false }),
      store.prints(' keeps '),
      gateway.prints('The gateway is at'),
    ]);
    const gauges = {
      gateway: programGauge(gateway),
      store: programGauge(store),
      donor: await tabGauge(donor),
    };
    const series = Object.entries(gauges).map(([name, gauge]) => ({
      name,
      gauge,
      bytes: [] as number[],
    }));

    const client = await (await fetch(`${cluster.server.url}/lull.py`)).text();
    await shell.write({ 'lull.py': client, 'pools.py': script });
    const python = shell.start(['python3', 'pools.py']);
    for (let done = poolsPerSample; done <= pools; done += poolsPerSample) {
      python.child.stdin.write(`${poolsPerSample}\n`);
      await python.prints(`Ran ${done} pools.`);
      for (const { gauge, bytes } of series) bytes.push(await gauge());
    }
    expect(python.output.stderr).not.toContain('starting the gateway');

    for (const { name, bytes } of series) {
      const after = (count: number) =>
        Math.min(...bytes.slice(0, count / poolsPerSample).slice(-samplesCompared));
      const [halfway, atEnd] = [after(pools / 2), after(pools)];
      console.log(`${name}: ${halfway} bytes halfway, ${atEnd} at the end`);
      expect.soft((atEnd - halfway) / (pools / 2), name).toBeLessThan(bytesPerPoolMax);
    }
  },
);
