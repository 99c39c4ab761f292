// Manifest version 3 on full kernels: what the sandbox receives, and what a submitter learns about
// older tabs.
import { expect, test } from 'vitest';
import { outdatedDonorsReason } from '../../kernel/lib/jobs/outdated-donors-reason.ts';
import {
  reduceSemanticsOf,
  semanticsOf,
} from '../../kernel/protocol/jobs/clock-and-seed-semantics.ts';
import { scriptedSandbox } from '../../kernel/testing/scripted-sandbox.ts';
import { TestGroup } from '../../kernel/testing/test-group.ts';
import { checkSpec } from '../submit/validate-spec.ts';
import { lullOf } from '../testing/lull-of.ts';
import { withOutdatedPeer } from '../testing/outdated-peer.ts';
import type { JobSpec } from '../types.ts';

const spec: JobSpec = { name: 'job', code: 'export default (n) => n', inputs: { range: [0, 1] } };

async function groupOf(itemMs: number) {
  const script = () => ({ ms: itemMs, value: 1 });
  const group = new TestGroup({ seed: 'version 3', script });
  const sandbox = scriptedSandbox(group.clock, script);
  const [submitter, donor] = [
    await group.start('submitter'),
    await group.start('donor', { sandbox }),
  ];
  await group.donate(donor);
  await group.joined([submitter, donor], 1);
  return { group, submitter, donor, sandbox };
}

test('the seed alone determines the random numbers and the clock', async () => {
  const { group, submitter, sandbox } = await groupOf(10);
  const lull = lullOf(group, submitter);
  const opened = async (options: Partial<JobSpec>) => {
    await group.clock.finish(lull.submit({ ...spec, ...options }).then((job) => job.done));
    return sandbox.opened.at(-1)!;
  };
  const seeded = await opened({ seed: 0 });
  expect(seeded).toMatchObject({ version: 3, seeded: true });
  expect(await opened({ seed: '0' })).toEqual(seeded);
  expect((await opened({ seed: 1 })).seed).not.toBe(seeded.seed);
  expect(await opened({})).not.toHaveProperty('seeded');
  // Virtual time does not wait for the SDK's dynamic import.
  await import('../runtimes/python-packages.ts');
  const python = await opened({ runtime: 'python', code: 'def run(item, task): return item' });
  expect([python.version, python.seeded, python.checked]).toEqual([3, undefined, undefined]);
});

test('stored jobs keep their semantics', () => {
  const manifest = { v: 3, createdAt: 5, redundancy: 2, seed: '42' } as const;
  expect(semanticsOf('id', { ...manifest, v: 2 })).toEqual({ seed: 'id', epochMs: 5 });
  expect(semanticsOf('id', manifest)).toMatchInlineSnapshot(`
    {
      "checked": true,
      "epochMs": 1760058899750,
      "seed": "33e6ae415bdf698ac8284d8cb9411e3f477924217164f83b4fe912683f252d26",
      "seeded": true,
      "version": 3,
    }
  `);
  expect(reduceSemanticsOf('id', manifest).seed).not.toBe(semanticsOf('id', manifest).seed);
});

test.each([1.5, 2 ** 53, Number.NaN, '', 'x'.repeat(201), null, true])(
  'refuses invalid seed %#',
  (seed) => {
    expect(() => checkSpec({ ...spec, seed: seed as never })).toThrow('"seed" must be');
  },
);

test('a job reports outdated donors while all reject its manifest, until a current one joins', async () => {
  const { group, submitter, donor } = await groupOf(50_000);
  const lull = lullOf(
    group,
    submitter,
    withOutdatedPeer(submitter.kernel.bus, donor.kernel.self.peer),
  );
  const [plain, seeded] = await group.clock.finish(
    Promise.all([lull.submit(spec), lull.submit({ ...spec, seed: 1 })]),
  );
  await group.clock.advance(2_000);
  expect([plain.reason, seeded.reason]).toEqual(['', outdatedDonorsReason]);
  await group.donate(await group.start('reloaded'));
  await group.clock.until(() => seeded.reason === '', 10_000, 'the reason to clear');
});

test('a checked job is not downgraded for older tabs, whose rules ban honest donors', async () => {
  const { group, submitter, donor } = await groupOf(50_000);
  const lull = lullOf(
    group,
    submitter,
    withOutdatedPeer(submitter.kernel.bus, donor.kernel.self.peer),
  );
  const [plain, checked] = await group.clock.finish(
    Promise.all([lull.submit(spec), lull.submit({ ...spec, redundancy: 2 })]),
  );
  await group.clock.advance(2_000);
  expect([plain.reason, checked.reason]).toEqual(['', outdatedDonorsReason]);
});
