// One gateway, one store and one donor serve pool after pool, as they would for a night.
import { join } from 'node:path';
import { mergeTests } from '@playwright/test';
import { expect, test as withCluster } from '../../harness/cluster.ts';
import { probed, programGauge, tabGauge } from '../../harness/retained-memory.ts';
import { lull, test as withShell } from '../../harness/shell.ts';

const test = mergeTests(withCluster, withShell);

const pools = 1_000;
/**
 * The memory that a pool may leave behind. Its job stays indexed until it expires or makes room,
 * whereas its inputs and results have 560 kB.
 */
const bytesPerPoolMax = 40_000;
/** Released slices stay in a gateway's buffers until its next sweeps, which are a minute apart. */
const sweptWithinMs = 240_000;

/** A script that runs as many pools as each line of its input says. */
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
    const client = await (await fetch(`${cluster.server.url}/lull.py`)).text();
    await shell.write({ 'lull.py': client, 'pools.py': script });
    const python = shell.start(['python3', 'pools.py']);
    const sample = () => Promise.all(Object.values(gauges).map((gauge) => gauge()));
    const runHalf = async (total: number) => {
      python.child.stdin.write(`${pools / 2}\n`);
      await python.prints(`Ran ${total} pools.`);
      return sample();
    };
    const atStart = await sample();
    const halfway = await runHalf(pools / 2);
    const atEnd = await runHalf(pools);
    expect(python.output.stderr).not.toContain('starting the gateway');

    for (const [index, [name, gauge]] of Object.entries(gauges).entries()) {
      // The first half also compiles code and fills caches.
      const [before, after] = [halfway[index]!.heapBytes, atEnd[index]!.heapBytes];
      console.log(`${name}: a heap of ${before} bytes halfway, and ${after} at the end`);
      expect.soft((after - before) / (pools / 2), `${name}'s heap`).toBeLessThan(bytesPerPoolMax);
      await expect
        .poll(async () => ((await gauge()).bufferBytes - atStart[index]!.bufferBytes) / pools, {
          message: `${name}'s buffers`,
          timeout: sweptWithinMs,
        })
        .toBeLessThan(bytesPerPoolMax);
    }
  },
);
