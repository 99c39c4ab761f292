// What users' programs depend on: the manifest that each option gives.
// Only ever add to the files in golden/.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { jobId } from '../../lib/ids.ts';
import { TestGroup } from '../../kernel/testing/test-group.ts';
import { lullOf } from '../sdk/testing/lull-of.ts';
import type { JobSpec } from './types.ts';
import { emptyProgram } from '../../terminal/testing/empty-program.ts';

const command = { runtime: 'wasi', code: 'tool {}', programs: { tool: emptyProgram } } as const;
const cases: Record<string, Partial<JobSpec>> = {
  plain: {},
  items: { name: ' padded ', inputs: { items: [1, 'a', { b: [null] }] }, args: { by: 2 } },
  table: { inputs: { table: 'a;b\n1;0,5\n', separator: ';', decimal: ',' } },
  open: { inputs: { items: [] }, open: true },
  scheduling: {
    priority: -3,
    failuresMax: 2,
    limits: { itemMs: 5_000, totalMs: 60_000, memoryMiB: 64 },
  },
  described: {
    purpose: { text: 'Trees', link: 'https://example.org/trees' },
    seed: 42,
    reduce: 'export default (values) => values',
  },
  tolerant: { redundancy: 3, compare: { close: 1e-9 } },
  compared: { redundancy: 'adaptive', compare: { module: 'export default (a, b) => a === b' } },
  checkpointed: {
    code: 'export default (n, task) => task.checkpoint(n)',
    shared: { 'data/a.txt': 'a' },
  },
  python: { runtime: 'python', code: 'def run(item): return item', checkpoints: true },
  compiled: { ...command, layers: [{ kind: 'deny', path: '/data' }], checkpoints: false },
};

/**
 * Modules load and Blobs are read in real time, so no span of virtual time is certain to be enough.
 */
async function settled<T>({ clock }: TestGroup, work: Promise<T>): Promise<T> {
  let isDone = false;
  void work.finally(() => (isDone = true)).catch(() => undefined);
  while (!isDone) await Promise.all([clock.advance(1), nextTurn()]);
  return work;
}

test('each option produces its recorded manifest', async () => {
  const lines: string[] = [];
  for (const [name, options] of Object.entries(cases)) {
    const group = new TestGroup({ seed: 'golden', script: (index) => ({ ms: 1, value: index }) });
    const peer = await group.start('submitter');
    const spec = {
      name,
      code: 'export default (n) => n',
      inputs: { range: [0, 5] as const },
      timeZone: 'Europe/Berlin',
      locale: 'de-DE',
      ...options,
    };
    const { id } = await settled(group, lullOf(group, peer).submit(spec));
    const {
      createdAt,
      expires,
      home: _,
      ...manifest
    } = (await group.summary(peer, jobId(id)))!.manifest;
    // The id of an object depends on when it was stored.
    const replacer = (key: string, value: unknown) =>
      ['code', 'reduce', 'object'].includes(key) && value !== null
        ? 'id'
        : value instanceof Uint8Array
          ? hexOf(value)
          : value;
    lines.push(JSON.stringify({ ...manifest, lifeMs: expires - createdAt }, replacer));
  }
  await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot('golden/manifests.ndjson');
});
