// The clock and seed that the sandbox receives, on full kernels.
import { expect, test } from 'vitest';
import { localSettings } from '../../../data/values/local-settings.ts';
import {
  reduceSemanticsOf,
  semanticsOf,
} from '../../../protocol/sandbox/clock-and-seed-semantics.ts';
import type { Semantics } from '../../../protocol/sandbox/sandbox-types.ts';
import { jobId } from '../../../lib/ids.ts';
import { scriptedSandbox } from '../../../kernel/testing/scripted-sandbox.ts';
import { TestGroup } from '../../../kernel/testing/test-group.ts';
import { checkSpec } from '../spec/validate-spec.ts';
import { lullOf } from '../testing/lull-of.ts';
import type { JobSpec } from '../../api/types.ts';

const spec: JobSpec = { name: 'job', code: 'export default (n) => n', inputs: { range: [0, 1] } };

async function groupOf() {
  const script = () => ({ ms: 10, value: 1 });
  const group = new TestGroup({ seed: 'version 3', script });
  const sandbox = scriptedSandbox(group.clock, script);
  const [submitter, donor] = [
    await group.start('submitter'),
    await group.start('donor', { sandbox }),
  ];
  await group.donate(donor);
  await group.joined([submitter, donor], 1);
  return { group, submitter, sandbox };
}

test('the seed determines the random numbers, but neither the clock nor secrets', async () => {
  const { group, submitter, sandbox } = await groupOf();
  const lull = lullOf(group, submitter);
  const opened = async (options: Partial<JobSpec>) => {
    await group.clock.finish(lull.submit({ ...spec, ...options }).then((job) => job.done));
    return sandbox.opened.at(-1)!;
  };
  const seeded = await opened({ seed: 0 });
  expect(seeded).toMatchObject({ version: 5, seeded: true, items: 1, ...localSettings() });
  const again = await opened({ seed: '0', timeZone: 'Asia/Tokyo', locale: 'de' });
  expect(again).toMatchObject({ seed: seeded.seed, timeZone: 'Asia/Tokyo', locale: 'de' });
  expect(again.secretSeed).not.toBe(seeded.secretSeed);
  expect(group.clock.wall() - again.epochMs).toBeLessThan(60_000);
  expect((await opened({ seed: 1 })).seed).not.toBe(seeded.seed);
  expect(await opened({})).not.toHaveProperty('seeded');
  // Virtual time does not wait for the SDK's dynamic import.
  await import('../runtimes/python-packages.ts');
  const python = await opened({ runtime: 'python', code: 'def run(item, task): return item' });
  expect([python.version, python.seeded, python.checked]).toEqual([5, undefined, undefined]);
  expect(python).not.toHaveProperty('formerIntegers');
});

test('a checked job repeats its random numbers and its Math, unless it was stored without', async () => {
  const { group, submitter } = await groupOf();
  const job = await group.clock.finish(lullOf(group, submitter).submit({ ...spec, redundancy: 2 }));
  const { manifest } = (await group.summary(submitter, jobId(job.id)))!;
  const flagsOf = ({ votes, portableMath }: Semantics) => [votes, portableMath];
  expect(flagsOf(semanticsOf('id', manifest))).toEqual([3, true]);
  expect(flagsOf(semanticsOf('id', { ...manifest, math: 1 }))).toEqual([3, undefined]);
  expect(flagsOf(semanticsOf('id', { ...manifest, votes: 2 }))).toEqual([undefined, undefined]);
  expect(flagsOf(reduceSemanticsOf('id', manifest))).toEqual([undefined, undefined]);
});

test('stored jobs keep their semantics', () => {
  const manifest = { v: 3, createdAt: 5, redundancy: 2, seed: '42', input: { items: 1 } } as const;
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

test.each([{ timeZone: 'Mars/Olympus' }, { locale: 'de_DE' }])('refuses %j', (option) => {
  expect(() => checkSpec({ ...spec, ...option })).toThrow(`"${Object.keys(option)[0]}" must be`);
});
