import { expect, test } from 'vitest';
import { soakTest } from '../../harness/soak-test.ts';
import { sized } from '../../harness/soak-size.ts';
import { centralQueueMs } from './central-queue.ts';
import { donatedMs, drawVisits, type Visit } from './population.ts';
import { simulateVolunteers, type VolunteerScenario } from './run.ts';

const small: VolunteerScenario = {
  seed: 'test',
  donors: 6,
  groupSize: 24,
  itemSeconds: 5,
  idealSeconds: 60,
  odd: [],
};

test('volunteers are free about four fifths of the time', () => {
  const hourMs = 3_600_000;
  const visits = drawVisits('test', 200, hourMs).map((visit) => ({ ...visit, speed: 1, cores: 1 }));
  expect(donatedMs(visits, hourMs) / (200 * hourMs)).toBeCloseTo(0.8, 1);
});

test('the central queue repeats a straggler, and an item whose donor has left', () => {
  const visit = (speed: number, end: number): Visit => ({
    profile: '',
    speed,
    cores: 1,
    isLaptop: false,
    during: [0, end],
    pauses: [],
  });
  expect(centralQueueMs([visit(1, 60_000), visit(0.1, 60_000)], [1_000, 1_000])).toBe(2_000);
  expect(centralQueueMs([visit(2, 1_000), visit(1, 60_000)], [4_000, 3_000])).toBe(7_000);
});

test('on volunteers in three groups, a job takes less than twice as long as with a central queue, and all time is accounted for', async () => {
  const run = await simulateVolunteers({ ...small, donors: 9, groupSize: 4, pausable: true });
  expect(run.seconds / run.central.seconds).toBeLessThan(2);
  expect(Object.values(run.account).reduce((sum, ms) => sum + ms)).toBeCloseTo(run.donatedMs, 0);
  expect(run.account.useful / run.donatedMs).toBeCloseTo(run.efficiency, 3);
});

test.each(sized({ ci: [], soak: [24, 4] }))(
  'no odd donor costs an item, in groups of %i',
  async (groupSize) => {
    const odd = ['fails', 'stuck', 'garbage', 'slow', 'slow-to-load', 'no-engine'] as const;
    expect(await simulateVolunteers({ ...small, groupSize, odd })).toMatchObject({ wrong: 0 });
  },
);

soakTest('a donor that answers wrongly at once gets little more than its share', async () => {
  const { wrong, items } = await simulateVolunteers({ ...small, odd: ['wrong'] });
  expect(wrong).toBeGreaterThan(0);
  expect(wrong / items).toBeLessThan(0.3);
});
