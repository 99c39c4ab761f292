// Runs a suite for each implementation of the API.
import { describe } from 'vitest';
import type { Lull } from '../../api/types.ts';
import type { RunningNetwork } from './running-network.ts';

type Connect = (network: RunningNetwork) => Lull | Promise<Lull>;

const clients: Record<string, Connect> = {
  'in a page': (network) => network.inPage(),
  'in Node': (network) => network.inNode(),
  'through a frame': (network) => network.throughFrame(),
};

export function describeEachClient(suite: (connect: Connect) => void): void {
  describe.each(Object.entries(clients))('%s', (_where, connect) => {
    suite(connect);
  });
}
