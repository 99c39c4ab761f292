// Sharded jobs in groups where some tabs predate manifest version 4.
import { expect, test, vi } from 'vitest';
import { unwrap } from '../../kernel/lib/outcome.ts';
import { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';
import { version3Services } from '../testing/version-3-tab.ts';

vi.setConfig({ testTimeout: 180_000 });

const agentOf = async ({ kernel }: Tab) =>
  unwrap(await kernel.bus.ask(ledgerContract, 'leaders', 'lookup', { version: 3 })).body.peer;

test('a checked job continues on the current tabs of a group whose agent is older', async () => {
  const isOld = (tab: number) => tab % 4 >= 2;
  const start = (tab: number) => (isOld(tab) ? { services: version3Services } : {});
  const net = await TestNetwork.open('mixed', {
    groups: 2,
    size: 4,
    viewers: 4,
    script: tripleIn(500),
    start,
  });
  const old = net.tabs.filter((_, tab) => isOld(tab));
  expect(old.map(({ kernel }) => kernel.self.peer)).toContain(await agentOf(net.tabs[4]!));

  const [checked, plain] = [await net.map(40, { redundancy: 2 }), await net.map(40)];
  expect(await net.settle(Promise.all([checked.values(), plain.values()]), 120_000)).toEqual([
    tripled(40),
    tripled(40),
  ]);
  // Two agents must not take each other's leases back.
  expect(net.runs).toBeLessThan(1.2 * (2 * 40 + 40));
});
