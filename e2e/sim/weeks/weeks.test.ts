import { expect, test } from 'vitest';
import { soakTest } from '../../harness/soak-test.ts';
import { blocksContract } from '../../../web/protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../web/protocol/contracts/ledger.ts';
import { serviceCatalogue } from '../../../web/kernel/service-catalogue.ts';
import { WeeksRun, type DayReport } from './run.ts';

const isSoak = process.env['SOAK'] === '1';

const oneGroup = { donors: 3, groupSize: 24 };
const plans = isSoak
  ? [
      { ...oneGroup, days: 28 },
      { donors: 7, groupSize: 4, days: 8 },
    ]
  : [{ ...oneGroup, days: 7 }];

test.each(plans)(
  '$days days on $donors donors lose nothing, and their cost levels off within a month',
  async (plan) => {
    const { violations, days, idleTraffic } = await new WeeksRun('weeks', plan).run();
    expect(violations).toEqual([]);
    if (plan.groupSize < oneGroup.groupSize) return;
    // The ledger of a waiting store differs from the others', so each comparison goes into detail.
    for (const [day, { bytesPerSecond, isStoreWaiting }] of idleTraffic.entries())
      expect(bytesPerSecond, `the idle traffic of day ${day}`).toBeLessThan(
        (isStoreWaiting ? 20 : 1.5) * idleTraffic[0]!.bytesPerSecond,
      );
    if (plan.days < 28) return;
    // By then the first jobs have expired, or are overdue and make room.
    const [early, late] = [days.slice(17, 22), days.slice(-5)];
    for (const figure of Object.keys(days[0]!) as (keyof DayReport)[]) {
      const peakOf = (period: DayReport[]) => Math.max(...period.map((day) => day[figure]));
      expect(peakOf(late), `the peak of ${figure}`).toBeLessThan(1.2 * peakOf(early));
    }
  },
);

soakTest('S18 catches a job that makes room although nobody has received its results', async () => {
  const services = new Map(serviceCatalogue).set('usage', (context) => {
    const seen = new Set<string>();
    context.watch(ledgerContract, 'jobs', ({ jobs }) => {
      for (const {
        id,
        manifest: { nonce, expires, submitter },
      } of jobs) {
        if (submitter !== context.self.identity || seen.has(id)) continue;
        seen.add(id);
        void context.ask(blocksContract.updateRetentionRecord, {
          subject: nonce,
          expires,
          evictableAt: 0,
        });
      }
    });
    return serviceCatalogue.get('usage')!(context);
  });
  const { violations } = await new WeeksRun('planted', { ...oneGroup, days: 14, services }).run();
  expect(violations[0]).toContain('is readable');
});

test('S18 catches a store that believes a wrong date', async () => {
  const services = new Map(serviceCatalogue).set('blocks', (context) => {
    context.expiryClock.time = () => context.scope.wall();
    return serviceCatalogue.get('blocks')!(context);
  });
  const { violations } = await new WeeksRun('planted', { ...oneGroup, days: 2, services }).run();
  expect(violations[0]).toMatch(/^day 1: .* is readable/);
});
