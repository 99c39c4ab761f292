import { expect, test } from 'vitest';
import { soakTest } from '../../harness/soak-test.ts';
import { sized } from '../../harness/soak-size.ts';
import { simulateScaling } from './full-simulation.ts';
import { modelScaling } from './group-model.ts';
import { efficiencyOf, type ScalingScenario } from './scenario.ts';

const base: ScalingScenario = {
  donors: 10_000,
  itemSeconds: 30,
  idealSeconds: 600,
  churn: false,
  groupSize: 24,
  seed: 'test',
};

test.each([
  { donors: sized({ ci: 1_000, soak: 10_000 }), itemSeconds: 30 },
  { donors: 1_000, itemSeconds: 1 },
])(
  'the planner keeps $donors modelled donors busy with items of $itemSeconds s',
  async (changes) => {
    const scenario = { ...base, ...changes };
    const measured = await modelScaling(scenario);
    expect(efficiencyOf({ ...scenario, ...measured })).toBeGreaterThan(0.9);
    expect(measured.runsPerItem).toBeLessThan(1.03);
    expect(measured.rootEvents).toBeLessThan(3 * scenario.donors);
  },
);

soakTest(
  'the model is no faster than whole kernels, within 2 %, and at most 10 % slower',
  async () => {
    const donors = 15;
    const scenario = { ...base, donors, groupSize: 4, itemSeconds: 1, idealSeconds: 120 };
    const [simulated, modelled] = [await simulateScaling(scenario), await modelScaling(scenario)];
    expect(modelled.seconds / simulated.seconds).toBeGreaterThan(0.98);
    expect(modelled.seconds / simulated.seconds).toBeLessThan(1.1);
    expect(simulated.rampUpSeconds).toBeLessThan(15);
  },
);
