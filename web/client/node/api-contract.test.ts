// One suite for every implementation of the API. api-contract.spec.ts has the cases that depend on
// a real sandbox, frame or thread.
import { expect, test } from 'vitest';
import { apiContractCases } from '../sdk/testing/api-contract-cases.ts';
import { describeEachClient } from './testing/each-client.ts';
import { RunningNetwork } from './testing/running-network.ts';

const { reduce: _, ...cases } = apiContractCases(expect);

describeEachClient((connect) => {
  test.each(Object.values(cases).map((one) => [one.name, one] as const))(
    '%s',
    async (name, { run, expected }) => {
      const network = await RunningNetwork.open(name, 2);
      expect(await run(await connect(network))).toEqual(expected);
    },
  );
});
