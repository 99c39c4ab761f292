// Two kernels that are joined by a direct network and by a relay, in virtual time.
import { expect, test, vi } from 'vitest';
import { unwrap } from '../../lib/outcome.ts';
import type { Link, Transport } from '../../platform/ports.ts';
import { networkContract } from '../../protocol/contracts/network.ts';
import { MemoryNetwork } from '../../kernel/testing/memory-transport.ts';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import { testKernel, type TestKernel } from '../../kernel/testing/test-kernel.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { participationIn, type Participation } from '../profile/participation.ts';
import { fallbackTransport, relayAfterMs } from './fallback-transport.ts';
import { clockContract } from '../../protocol/contracts/clock.ts';

type Tab = TestKernel & { readonly participation: Participation };

function withLinks(transport: Transport, mark: (link: Link) => Link): Transport {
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

async function twoTabs({ relayDelayMs = 20, messageBytesMax = Infinity, visitors = false } = {}) {
  const clock = new VirtualClock();
  const direct = new MemoryNetwork(clock, seededRandom('direct'));
  const relay = new MemoryNetwork(clock, seededRandom('relay'), { delayMs: relayDelayMs });
  const dials = { direct: 0, relay: 0 };
  const counted = (transport: Transport, kind: keyof typeof dials): Transport => ({
    ...transport,
    dial: (peer) => (dials[kind]++, transport.dial(peer)),
  });
  const relayed: Link[] = [];
  const asRelayed = (link: Link) => (relayed.push(link), Object.assign(link, { isFallback: true }));
  const dropLarge = (link: Link) => {
    for (const channel of [link.control, link.data]) {
      const send = channel.send.bind(channel);
      channel.send = (message) => void (message.length <= messageBytesMax && send(message));
    }
    return link;
  };
  const open = async (name: string) => {
    const participation = participationIn(name, undefined, new EventTarget());
    const transport = fallbackTransport(
      counted(withLinks(direct.transport(), dropLarge), 'direct'),
      counted(withLinks(relay.transport(), asRelayed), 'relay'),
      clock,
      visitors ? participation : undefined,
    );
    return Object.assign(await clock.finish(testKernel({ name, clock, transport })), {
      participation,
    });
  };
  const [low, high] = [await open('ada'), await open('bob')].toSorted((a, b) =>
    a.self.peer < b.self.peer ? -1 : 1,
  ) as [Tab, Tab];
  return {
    clock,
    direct,
    relay,
    relayed,
    dials,
    low,
    high,
    blockDirect: () => direct.cut(low.self.peer, high.self.peer),
    call: (from = low, to = high) =>
      from.bus.ask(clockContract.getTime, {}, { peer: to.self.peer }),
    links: () => ({ direct: direct.openLinks, relay: relay.openLinks }),
  };
}

test('tabs that can connect directly never use the relay', async () => {
  const { clock, call, dials } = await twoTabs();
  unwrap(await clock.finish(call()));
  await clock.advance(60_000);
  expect(dials).toEqual({ direct: 1, relay: 0 });
});

test('visitors use the relay at once, and try nothing directly', async () => {
  const { clock, call, dials, low, high } = await twoTabs({ visitors: true });
  const startedAt = clock.now();
  unwrap(await clock.finish(call()));
  expect(clock.now() - startedAt).toBeLessThan(relayAfterMs);
  await clock.advance(600_000);
  expect(dials).toEqual({ direct: 0, relay: 1 });
  expect(await low.platform.transport.answer(high.self.peer, '')).toMatchObject({
    fault: { code: 'refused' },
  });
});

test.each(['low', 'high'] as const)(
  'a relayed link becomes direct as soon as its last visitor, the %s one, takes part',
  async (last) => {
    const tabs = await twoTabs({ visitors: true });
    const { clock, call, links } = tabs;
    unwrap(await clock.finish(call()));
    tabs[last === 'low' ? 'high' : 'low'].participation.begin();
    await clock.advance(1_800_000);
    expect(links()).toEqual({ direct: 0, relay: 1 });
    tabs[last].participation.begin();
    await clock.advance(1_000);
    expect(links().direct).toBe(1);
    unwrap(await clock.finish(call()));
    await clock.advance(60_000);
    expect(links()).toEqual({ direct: 1, relay: 0 });
  },
);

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

/** The direct route drops large messages. Only `low` sends any, so `high` notices nothing. */
async function withBlackHole(messageBytesMax = 1_100) {
  const tabs = await twoTabs({ messageBytesMax });
  const { clock, low, high } = tabs;
  const options = { peer: high.self.peer, buffers: [new Uint8Array(20_000)] };
  /** Tries an upload every 5 s, and returns whether each arrived. */
  const upload = async (seconds: number) => {
    const replies = [];
    for (let second = 0; second < seconds; second += 5) {
      replies.push(low.bus.ask(clockContract.getTime, {}, options));
      await clock.advance(4_000);
      await low.bus.ask(networkContract.pruneLinks, {});
      await clock.advance(1_000);
    }
    return (await clock.finish(Promise.all(replies))).map(({ ok }) => ok);
  };
  return { ...tabs, upload };
}

test('a direct link that stalls gives way to the relay, and is retried less and less often', async () => {
  const { clock, call, low, high, upload, links, dials } = await withBlackHole();
  unwrap(await clock.finish(call(high, low)));
  expect(await upload(25)).toEqual([false, false, false, true, true]);
  expect(links()).toEqual({ direct: 0, relay: 1 });
  await upload(800);
  expect(dials).toEqual({ direct: 3, relay: 3 });
});

test('a direct link that stalls in its handshake gives way to the relay', async () => {
  const { upload } = await withBlackHole(0);
  expect((await upload(15)).at(-1)).toBe(true);
});

test('while the relay is down, a stalled link is dialled directly again', async () => {
  const { relay, upload, dials } = await withBlackHole();
  relay.introduce(false);
  await upload(25);
  expect(dials.direct).toBe(2);
});

test('chunks through the relay stay small, so that a slowed transfer still shows progress', async () => {
  const { clock, call, low, high, relayed, blockDirect } = await twoTabs();
  blockDirect();
  unwrap(await clock.finish(call()));
  const send = vi.spyOn(relayed.find(({ dialled }) => dialled)!.data, 'send');
  const options = { peer: high.self.peer, buffers: [new Uint8Array(500_000)] };
  await clock.finish(low.bus.ask(clockContract.getTime, {}, options));
  expect(Math.max(...send.mock.calls.map(([chunk]) => chunk.length))).toBeLessThan(17_000);
});

test('a dial fails if neither route works', async () => {
  const { clock, relay, call, links, blockDirect } = await twoTabs();
  blockDirect();
  relay.introduce(false);
  expect(await clock.finish(call())).toMatchObject({ ok: false });
  expect(links()).toEqual({ direct: 0, relay: 0 });
});
