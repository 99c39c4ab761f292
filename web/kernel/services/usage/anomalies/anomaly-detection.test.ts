import { describe, expect, test } from 'vitest';
import { identityId, recordId } from '../../../../lib/ids.ts';
import type { ResourceUsage } from '../../../../protocol/usage/resource-usage.ts';
import { measures, type Finding } from '../../../../protocol/contracts/usage.ts';
import { hexNumber } from '../../../testing/fake-jobs.ts';
import { noise } from '../../../testing/noise.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { alarmsIn, faultsFound, flat, overDays, shareFound } from '../testing/planted-faults.ts';
import { fitBaseline } from './baseline.ts';
import { AnomalyDetector } from './anomaly-detector.ts';
import { spectralPeaks } from './spectrum.ts';

describe('trend and periodicity', () => {
  test('the spectrum peaks at the periodic components', () => {
    const values = noise('peaks', 256, 0.2).map(
      (value, i) =>
        value + Math.sin((2 * Math.PI * 11 * i) / 256) + Math.sin((2 * Math.PI * 40 * i) / 256),
    );
    expect(new Set(spectralPeaks(values).slice(0, 2))).toEqual(new Set([11, 40]));
  });

  test('predicts the next day for a machine that is away eight hours a day', () => {
    const truth = (hour: number) => 0.002 * hour + Math.sin((2 * Math.PI * hour) / 24);
    const points = noise('nights', 480, 0.1).map((value, at) => ({
      at,
      value: Math.min(value, 0.3) + truth(at),
    }));
    const baseline = fitBaseline(points.filter(({ at }) => at % 24 < 16));
    for (let hour = 480; hour < 496; hour++)
      expect(Math.abs(baseline(hour) - truth(hour))).toBeLessThan(0.2);
  });

  test('the dominant cycle sets the window of the fit', () => {
    const windowFor = (period: number) => {
      let window = 0;
      const points = Array.from({ length: 512 }, (_, at) => ({
        at,
        value: Math.sin((2 * Math.PI * at) / period),
      }));
      alarmsIn(points, (some) => ((window = some.length), fitBaseline(some)));
      return window;
    };
    expect(windowFor(40) / windowFor(20)).toBeCloseTo(2, 1);
  });

  test('reports a lasting change once, and then treats it as normal', () => {
    const points = overDays('step', noise('step', 800, 0.1)).map(({ at, value }, i) => ({
      at,
      value: value + (i < 400 ? 0 : 2),
    }));
    expect(alarmsIn(points)).toEqual([{ sample: 402, side: 'more' }]);
  });

  test('raise no alarm, and hide faults unless they are removed', () => {
    const all = ['a', 'b', 'c', 'd'].map((seed) => overDays(seed, noise(seed, 1_000, 0.15)));
    const found = (fit?: typeof fitBaseline) =>
      shareFound(
        all.flatMap((points) => faultsFound(points, 2, fit)).filter(({ day }) => day >= 2),
      );
    expect(all.flatMap((points) => alarmsIn(points))).toEqual([]);
    expect(found()).toBeGreaterThanOrEqual(0.95);
    expect(found(flat)).toBeLessThan(0.85);
  });
});

test('finds a daily cycle from a sample every four minutes, and retains it across a reload and a night off', () => {
  const hourMs = 3_600_000;
  const by = identityId('a'.repeat(64));
  const chance = noise('dense', 8 * 1_440, 0.1);
  const feed = (detector: AnomalyDetector, fromHour: number, toHour: number, factor = 1) => {
    for (let minute = 60 * fromHour; minute < 60 * toHour; minute += 4) {
      const tookMs =
        factor * 1_000 * Math.exp(0.8 * Math.sin((2 * Math.PI * minute) / 1_440) + chance[minute]!);
      detector.add({
        by,
        at: 60_000 * minute,
        range: [minute, minute + 1],
        partial: false,
        tookMs,
      });
    }
    return detector;
  };
  const histories = feed(new AnomalyDetector(['time']), 0, 144).histories();
  const morning = (detector: AnomalyDetector, factor: number) =>
    feed(feed(detector, 160, 162), 174, 174.5, factor).findings();
  expect(morning(new AnomalyDetector(['time'], histories), 1)).toEqual([]);
  const [finding] = morning(new AnomalyDetector(['time'], histories), 3);
  expect(finding!.periodMs! / hourMs).toBeCloseTo(24, 0);
  expect(finding!.factor).toBeCloseTo(3, 0);
  expect(morning(new AnomalyDetector(['time']), 3)).toEqual([]);
});

test('a machine that is often slow for a while raises few alarms, and still shows a large fault', () => {
  const { fraction } = seededRandom('bursts');
  let isBusy = false;
  const values = noise('bursts', 2_000, 0.1).map((value) => {
    if (fraction() < 0.04) isBusy = !isBusy;
    return value + (isBusy ? Math.log(2) : 0);
  });
  const points = overDays('bursts', values);
  expect(alarmsIn(points).length).toBeLessThanOrEqual(3);
  expect(shareFound(faultsFound(points, 9))).toBeGreaterThanOrEqual(0.7);
});

describe('among three donors', () => {
  const donors = ['a', 'b', 'c'].map((digit) => identityId(digit.repeat(64)));
  const [odd] = donors;

  /** 300 parts of one item each, round robin. */
  function detectorWith(
    differs: (item: number, isOdd: boolean) => ResourceUsage | false,
    spread = 0.1,
  ): AnomalyDetector {
    const detector = new AnomalyDetector(measures);
    for (const [item, chance] of noise('parts', 300, spread).entries()) {
      const by = donors[item % 3]!;
      const used = {
        calls: 1,
        cpuMs: 1_000,
        systemCalls: 50,
        memoryPeakBytes: 1e6,
        outputBytes: 400,
        ...differs(item, by === odd),
      };
      detector.add(
        {
          by,
          at: 1_000 * item,
          range: [item, item + 1],
          partial: false,
          tookMs: used.cpuMs! * Math.exp(chance),
        },
        used,
      );
    }
    return detector;
  }
  const findingsWith = (...args: Parameters<typeof detectorWith>): Finding[] =>
    detectorWith(...args).findings();

  test.each([
    ['time', { cpuMs: 9_000 }, 9],
    ['calls', { systemCalls: 500 }, 10],
    ['memory', { memoryPeakBytes: 4e6 }, 4],
    ['output', { outputBytes: 40 }, 0.1],
  ])('reports only the donor whose %s differs', (measure, used, factor) => {
    const findings = findingsWith((item, isOdd) => isOdd && item >= 258 && used);
    expect(findings).toMatchObject([{ donor: odd, measure, than: 'elsewhere', ongoing: true }]);
    // One may lie beside another donor's outlier.
    expect([13, 14]).toContain(findings[0]!.items);
    expect(findings[0]!.factor / factor).toBeCloseTo(1, 0.7);
  });

  test('two slow parts are not yet a finding', () => {
    const detector = detectorWith((item, isOdd) => isOdd && item >= 294 && { cpuMs: 9_000 });
    expect(detector.findings()).toEqual([]);
  });

  test('a finding ends when its donor has recovered', () => {
    const detector = detectorWith((item, isOdd) => isOdd && item < 200 && { cpuMs: 9_000 });
    expect(detector.findings()).toMatchObject([{ donor: odd, ongoing: false }]);
  });

  test('the pieces of one slow part are a finding only until its donor is normal again', () => {
    const detector = new AnomalyDetector(['time']);
    const feed = (first: number, end: number, oddMs: number) => {
      for (let item = first; item < end; item++) {
        const by = donors[item % 3]!;
        const tookMs = by === odd ? oddMs : 1_000;
        const record = recordId(hexNumber(tookMs > 1_000 ? first : item));
        detector.add({
          by,
          at: 1_000 * item,
          range: [item, item + 1],
          record,
          partial: false,
          tookMs,
        });
      }
      return detector.findings();
    };
    expect(feed(0, 60, 1_000)).toEqual([]);
    expect(feed(60, 75, 6_000)).toMatchObject([{ donor: odd, ongoing: true }]);
    expect(feed(75, 99, 1_000)).toEqual([]);
  });

  test('blames no donor for items that are harder for all', () => {
    expect(findingsWith((item) => item >= 150 && item < 180 && { cpuMs: 9_000 })).toMatchObject([
      { donor: null, than: 'before', items: 30, range: [150, 180] },
    ]);
  });

  test('reports nothing for a slower machine, steadily growing items or widely varying items', () => {
    expect(findingsWith((_, isOdd) => isOdd && { cpuMs: 2_000 })).toEqual([]);
    expect(findingsWith((item) => ({ cpuMs: 100 * 1.02 ** item }))).toEqual([]);
    expect(findingsWith(() => false, 1.5)).toEqual([]);
  });
});
