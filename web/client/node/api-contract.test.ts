// One suite for every implementation of the API. api-contract.spec.ts has the cases that depend on
// a real sandbox, frame or thread.
import { describe, expect, test } from 'vitest';
import type { Lull } from '../api/types.ts';
import { apiContractCases } from '../sdk/testing/api-contract-cases.ts';
import { RunningNetwork } from './testing/running-network.ts';

const clients: Record<string, (network: RunningNetwork) => Lull | Promise<Lull>> = {
  'in a page': (network) => network.inPage(),
  'in Node': (network) => network.inNode(),
  'through a frame': (network) => network.throughFrame(),
};
const { reduce: _, ...cases } = apiContractCases(expect);

describe.each(Object.entries(clients))('%s', (_where, connect) => {
  test.each(Object.values(cases).map((one) => [one.name, one] as const))(
    '%s',
    async (name, { run, expected }) => {
      const network = await RunningNetwork.open(name, 2);
      expect(await run(await connect(network))).toEqual(expected);
    },
  );
});
