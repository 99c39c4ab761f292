// Short versions of `npm run sim -- --peers 10000 --groups 500`.
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { soakTest } from '../../harness/soak-test.ts';
import { bundleSimulator, type SimulatorBundle } from '../bundle.ts';
import { runThreaded } from './command.ts';
import type { ScaleOptions } from './plan.ts';
import { runAtScale } from './run.ts';

const withinMs = 600_000;

const size = { peers: 80, groups: 10, jobs: 8 };

describe('several groups converge under churn and partitions', () => {
  it('without mutating sent frames', async () => {
    const result = await runAtScale({
      seed: 'test',
      peers: 20,
      groups: 2,
      churn: 0.3,
      pace: 'short',
      freezes: true,
    });
    expect(result.violations).toEqual([]);
    expect(result).toMatchObject({ groups: 2, jobs: 4 });
  });

  it('deterministically', async () => {
    const options = {
      seed: 'twice',
      peers: 10,
      groups: 2,
      churn: 0.3,
      jobs: 2,
      pace: 'short' as const,
    };
    const [first, second] = [await runAtScale(options), await runAtScale(options)];
    expect(second.hash).toBe(first.hash);
    expect(second.messages).toBe(first.messages);
  });
});

describe('in two threads', () => {
  let program: SimulatorBundle | undefined;
  beforeAll(async () => {
    program = await bundleSimulator();
  });
  afterAll(() => program?.drop());
  const shared = (options: Pick<ScaleOptions, 'seed' | 'peers' | 'groups' | 'jobs'>) =>
    runThreaded({ ...options, churn: 0.3, pace: 'short' }, 2, pathToFileURL(program!.path));

  it('a run is deterministic', async () => {
    const options = { seed: 'shared', peers: 18, groups: 3, jobs: 2 };
    const [first, second] = [await shared(options), await shared(options)];
    expect(first.violations).toEqual([]);
    expect(first).toMatchObject({ peers: 18, groups: 3, jobs: 2 });
    expect(second.hash).toBe(first.hash);
  });

  soakTest(
    `${size.peers} tabs converge in more groups than one group has neighbours`,
    async () => {
      const result = await shared({ seed: 'many', ...size });
      expect(result.violations).toEqual([]);
      expect(result).toMatchObject({ peers: size.peers, jobs: size.jobs });
      // The run may end before depleted groups are merged again.
      expect(result.groups).toBeGreaterThanOrEqual(size.groups);
    },
    withinMs,
  );
});
