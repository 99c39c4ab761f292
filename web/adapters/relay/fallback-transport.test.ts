// Two kernels that are joined by a direct network and by a relay, in virtual time.
import { expect, test } from 'vitest';
import { unwrap } from '../../kernel/lib/outcome.ts';
import type { Link, Transport } from '../../kernel/platform.ts';
import { networkContract } from '../../kernel/protocol/contracts/network.ts';
import { MemoryNetwork } from '../../kernel/testing/memory-transport.ts';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import { testKernel, type TestKernel } from '../../kernel/testing/test-kernel.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { fallbackTransport, relayAfterMs } from './fallback-transport.ts';

function asRelay(transport: Transport): Transport {
  const mark = (link: Link) => Object.assign(link, { isFallback: true });
  return {
    ...transport,
    start: (self, onLink) => transport.start(self, (link) => onLink(mark(link))),
    async dial(peer) {
      const link = await transport.dial(peer);
      if (link.ok) mark(link.value);
      return link;
    },
  };
}

async function twoTabs({ relayDelayMs = 20 } = {}) {
  const clock = new VirtualClock();
  const direct = new MemoryNetwork(clock, seededRandom('direct'));
  const relay = new MemoryNetwork(clock, seededRandom('relay'), { delayMs: relayDelayMs });
  const dials = { direct: 0, relay: 0 };
  const counted = (transport: Transport, kind: keyof typeof dials): Transport => ({
    ...transport,
    dial: (peer) => (dials[kind]++, transport.dial(peer)),
  });
  const open = (name: string) => {
    const transport = fallbackTransport(
      counted(direct.transport(), 'direct'),
      counted(asRelay(relay.transport()), 'relay'),
      clock,
    );
    return clock.finish(testKernel({ name, clock, transport }));
  };
  const [low, high] = [await open('ada'), await open('bob')].toSorted((a, b) =>
    a.self.peer < b.self.peer ? -1 : 1,
  ) as [TestKernel, TestKernel];
  return {
    clock,
    direct,
    relay,
    dials,
    low,
    high,
    blockDirect: () => direct.cut(low.self.peer, high.self.peer),
    call: (from = low, to = high) =>
      from.bus.ask(networkContract, 'clock', 'get', {}, { peer: to.self.peer }),
    links: () => ({ direct: direct.openLinks, relay: relay.openLinks }),
  };
}

test('tabs that can connect directly never use the relay', async () => {
  const { clock, call, dials } = await twoTabs();
  unwrap(await clock.finish(call()));
  await clock.advance(60_000);
  expect(dials).toEqual({ direct: 1, relay: 0 });
});

test('without a direct route a call takes the relay, and the tabs move to one when it appears', async () => {
  const { clock, direct, call, links, blockDirect } = await twoTabs();
  blockDirect();
  const startedAt = clock.now();
  unwrap(await clock.finish(call()));
  expect(clock.now() - startedAt).toBeLessThan(relayAfterMs + 500);
  await clock.advance(60_000);
  expect(links()).toEqual({ direct: 0, relay: 1 });

  direct.heal();
  for (let second = 0; second < 120; second++) {
    unwrap(await clock.finish(call()));
    await clock.advance(1_000);
  }
  expect(links()).toEqual({ direct: 1, relay: 0 });
});

test('direct attempts become rare, and end with the relayed link', async () => {
  const { clock, relay, low, high, call, dials, blockDirect } = await twoTabs();
  blockDirect();
  unwrap(await clock.finish(call()));
  await clock.advance(3_600_000);
  expect(dials).toEqual({ direct: 11, relay: 1 });
  relay.drop(low.self.peer, high.self.peer);
  await clock.advance(3_600_000);
  expect(dials).toEqual({ direct: 11, relay: 1 });
});

test('a slow direct link replaces the relayed one as soon as it opens', async () => {
  const { clock, direct, call, links, dials, blockDirect } = await twoTabs();
  blockDirect();
  unwrap(await clock.finish(call()));
  direct.heal();
  await clock.advance(3_000);
  expect(links()).toEqual({ direct: 1, relay: 0 });
  await clock.advance(60_000);
  expect(dials).toEqual({ direct: 1, relay: 1 });
});

test('a relayed link does not replace a direct one that the other tab has just opened', async () => {
  const { clock, direct, low, high, call, links } = await twoTabs({ relayDelayMs: 200 });
  // Only the lower id's own direct dials fail, and a tie would favour its link.
  direct.introduce(false);
  const calling = call();
  await clock.advance(1);
  direct.introduce(true);
  unwrap(await clock.finish(call(high, low)));
  direct.introduce(false);
  unwrap(await clock.finish(calling));
  await clock.advance(10_000);
  expect(links()).toEqual({ direct: 1, relay: 0 });
});

test('a dial fails if neither route works', async () => {
  const { clock, relay, call, links, blockDirect } = await twoTabs();
  blockDirect();
  relay.introduce(false);
  expect(await clock.finish(call())).toMatchObject({ ok: false });
  expect(links()).toEqual({ direct: 0, relay: 0 });
});
