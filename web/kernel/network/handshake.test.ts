import { expect, test } from 'vitest';
import { equalBytes } from '../../lib/bytes/bytes.ts';
import { groupId, makePeerId, type PeerId } from '../../lib/ids.ts';
import type { Outcome } from '../../lib/outcome.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import { wireVersion } from '../../protocol/limits.ts';
import type { Link, Platform, Signer } from '../../platform/ports.ts';
import { fragmentLast } from '../../protocol/transport/frame.ts';
import { hmacSha256 } from '../../lib/identity/hmac.ts';
import { macBytes, proofBytes } from '../../protocol/transport/hello.ts';
import type { Self } from '../../platform/service.ts';
import { MemoryNetwork } from '../testing/memory-transport.ts';
import { seededRandom } from '../testing/seeded-random.ts';
import { testSigner } from '../testing/test-crypto.ts';
import { testPlatform } from '../testing/test-kernel.ts';
import { VirtualClock } from '../testing/virtual-clock.ts';
import { handshake, type HandshakeOptions, type AuthenticatedLink } from './handshake.ts';

interface Tab {
  readonly platform: Platform;
  readonly self: Self;
}

const newer = wireVersion + 1;
const plain: HandshakeOptions = { bindings: ['msgpack'], store: null, admits: () => undefined };

/** Two tabs and a fresh link between them: the first dialled. */
async function setUp(networks: readonly [string, string] = ['public', 'public']) {
  const clock = new VirtualClock();
  const net = new MemoryNetwork(clock, seededRandom('handshake'));
  const tab = (name: string, network: string): Tab => {
    const { platform } = testPlatform({ name, clock, transport: net.transport() });
    const { identity } = platform.signer;
    return {
      platform,
      self: {
        identity,
        network,
        peer: makePeerId(identity, platform.random.bytes(8)),
        group: () => groupId('0'.repeat(32)),
      },
    };
  };
  const ada = tab('ada', networks[0]);
  const bob = tab('bob', networks[1]);
  await ada.platform.transport.start(ada.self.peer, () => undefined);
  let accepted: ((link: Link) => void) | undefined;
  await bob.platform.transport.start(bob.self.peer, (link) => accepted?.(link));
  const connect = async (): Promise<[Link, Link]> => {
    const far = new Promise<Link>((resolve) => (accepted = resolve));
    const near = await clock.finish(ada.platform.transport.dial(bob.self.peer));
    if (!near.ok) throw new Error(near.fault.message);
    return [near.value, await far];
  };
  const shake = (link: Link, { platform, self }: Tab, options: Partial<HandshakeOptions> = {}) =>
    handshake(link, platform, self, { ...plain, ...options });
  return { clock, ada, bob, connect, shake };
}

const both = <T>(clock: VirtualClock, a: Promise<T>, b: Promise<T>) =>
  clock.finish(Promise.all([a, b]));
const faultOf = (outcome: Outcome<AuthenticatedLink>) =>
  outcome.ok ? 'proven' : `${outcome.fault.code}: ${outcome.fault.message}`;
const sent = (tree: unknown) => Uint8Array.from([fragmentLast, ...encodeWire(tree)]);

/** A hello as `signer` would send it over `link`, with optional falsified fields. */
async function hello(
  link: Link,
  signer: Signer,
  self: Self,
  lies: Record<string, unknown> = {},
  to: PeerId = link.remote,
) {
  const bytes = encodeWire({
    v: wireVersion,
    network: self.network,
    peer: self.peer,
    identity: self.identity,
    store: null,
    bindings: ['msgpack'],
    ...lies,
  });
  return sent({
    t: 'hello',
    hello: bytes,
    proof: await signer.sign(
      proofBytes(link.binding, link.dialled ? 'dialler' : 'dialled', self.peer, to, bytes),
    ),
  });
}

test('both sides authenticate each other, and agree on a binding', async () => {
  const { clock, ada, bob, connect, shake } = await setUp();
  const [near, far] = await connect();
  const [a, b] = await both(
    clock,
    shake(near, ada, { bindings: ['soap', 'msgpack'] }),
    shake(far, bob, {
      bindings: ['msgpack', 'soap'],
    }),
  );
  expect(a).toMatchObject({
    ok: true,
    value: {
      peer: bob.self.peer,
      identity: bob.self.identity,
      binding: 'soap',
    },
  });
  expect(b).toMatchObject({
    ok: true,
    value: {
      peer: ada.self.peer,
      identity: ada.self.identity,
      binding: 'soap',
    },
  });
});

test('messages that arrive during the handshake are buffered in order', async () => {
  const { clock, ada, bob, connect, shake } = await setUp();
  const [near, far] = await connect();
  near.control.send(await hello(near, ada.platform.signer, ada.self));
  for (const i of [1, 2, 3]) near.control.send(Uint8Array.of(i));
  near.data.send(Uint8Array.of(9));
  const proven = await clock.finish(shake(far, bob));
  if (!proven.ok) throw new Error(proven.fault.message);
  await clock.advance(10);
  const came: number[] = [];
  proven.value.listen(
    (message) => came.push(message[0]!),
    (message) => came.push(message[0]!),
  );
  near.control.send(Uint8Array.of(4));
  await clock.advance(10);
  expect(came).toEqual([1, 2, 3, 9, 4]);
});

test('another network is refused on both sides', async () => {
  const { clock, ada, bob, connect, shake } = await setUp(['public', 'class 7b']);
  const [near, far] = await connect();
  const outcomes = await both(clock, shake(near, ada), shake(far, bob));
  expect(outcomes.map(faultOf)).toEqual(
    Array(2).fill('refused: The other tab belongs to another network.'),
  );
});

test('with different versions, both sides report a readable reason', async () => {
  const { clock, ada, bob, connect, shake } = await setUp();
  const [near, far] = await connect();
  const [a, b] = await both(clock, shake(near, ada), shake(far, bob, { version: newer }));
  expect(faultOf(a!)).toBe(
    `refused: The other tab speaks another protocol version (${newer}; this one speaks ${wireVersion}). Reload this page to get the newer version.`,
  );
  expect(faultOf(b!)).toBe(
    `refused: The other tab speaks another protocol version (${wireVersion}; this one speaks ${newer}). The other tab is older: it should be reloaded.`,
  );
});

test('a refusal by the remote peer is reported as such, not as a broken link', async () => {
  const { clock, ada, bob, connect, shake } = await setUp();
  const [near, far] = await connect();
  far.control.send(sent({ t: 'bye', code: 'version', sentence: 'anything at all' }));
  expect(faultOf(await clock.finish(shake(near, ada)))).toBe(
    'refused: The other tab speaks another protocol version. One of the two should be reloaded.',
  );
  expect(bob.self.peer).toBe(near.remote);
});

test('a hello cannot be replayed on another link', async () => {
  const { clock, ada, bob, connect, shake } = await setUp();
  const [first] = await connect();
  const recorded = await hello(first, ada.platform.signer, ada.self);
  const [second, far] = await connect();
  expect(equalBytes(first.binding, second.binding)).toBe(false);
  second.control.send(recorded);
  expect(faultOf(await clock.finish(shake(far, bob)))).toBe(
    'refused: The other tab could not prove its identity.',
  );
});

test('a hello reflected to its sender is refused', async () => {
  const { clock, ada, connect, shake } = await setUp();
  const [near, far] = await connect();
  far.control.onMessage((message) => far.control.send(message));
  expect(faultOf(await clock.finish(shake(near, ada)))).toBe(
    'refused: The other tab has an unexpected peer id.',
  );
});

test.each<[string, (ada: Tab, link: Link) => Promise<Uint8Array>]>([
  ['the identity of somebody else', (ada, link) => hello(link, testSigner('mallory'), ada.self)],
  [
    'an identity its peer id does not belong to',
    (ada, link) =>
      hello(link, testSigner('mallory'), ada.self, { identity: testSigner('mallory').identity }),
  ],
  [
    'another peer id than it dialled with',
    (ada, link) =>
      hello(link, ada.platform.signer, {
        ...ada.self,
        peer: makePeerId(ada.self.identity, new Uint8Array(8)),
      }),
  ],
  [
    'a proof meant for a third tab',
    (ada, link) =>
      hello(
        link,
        ada.platform.signer,
        ada.self,
        {},
        makePeerId(testSigner('cyd').identity, new Uint8Array(8)),
      ),
  ],
])('a tab that comes with %s is refused', async (_, lie) => {
  const { clock, ada, bob, connect, shake } = await setUp();
  const [near, far] = await connect();
  near.control.send(await lie(ada, near));
  const reasons = [
    'refused: The other tab could not prove its identity.',
    'refused: The other tab has an unexpected peer id.',
  ];
  expect(reasons).toContain(faultOf(await clock.finish(shake(far, bob))));
});

test.each<[string, Uint8Array]>([
  ['nothing', new Uint8Array(0)],
  ['noise', Uint8Array.of(0, 193, 7, 7)],
  ['a piece of a hello', Uint8Array.of(1, 1)],
  [
    'a hello without a version',
    sent({ t: 'hello', hello: encodeWire({ peer: 'me' }), proof: new Uint8Array(64) }),
  ],
  [
    'a hello with fields of its own',
    sent({
      t: 'hello',
      hello: encodeWire({ v: wireVersion, admin: true }),
      proof: new Uint8Array(64),
    }),
  ],
  ['a request', sent({ t: 'request', id: 1 })],
])('%s instead of a hello is refused as malformed', async (_, message) => {
  const { clock, bob, connect, shake } = await setUp();
  const [near, far] = await connect();
  near.control.send(message);
  expect(faultOf(await clock.finish(shake(far, bob)))).toMatch(
    /^malformed: The other tab does not speak Lull's protocol/,
  );
});

test('the handshake ends in time if the remote peer is silent, floods or disconnects', async () => {
  const { clock, bob, connect, shake } = await setUp();
  const [, silent] = await connect();
  expect(faultOf(await clock.finish(shake(silent, bob)))).toMatch(/^too-late/);
  const [flooding, flooded] = await connect();
  for (let i = 0; i < 30; i++) flooding.data.send(new Uint8Array(200_000));
  expect(faultOf(await clock.finish(shake(flooded, bob)))).toMatch(/^overloaded/);
  const [leaving, left] = await connect();
  const pending = shake(left, bob);
  leaving.close();
  expect(faultOf(await clock.finish(pending))).toMatch(/^unreachable/);
});

test('the security manager can refuse a peer, which is notified', async () => {
  const { clock, ada, bob, connect, shake } = await setUp();
  const [near, far] = await connect();
  const heard: unknown[] = [];
  near.control.onMessage((message) => heard.push(decodeWire(message.subarray(1))));
  near.control.send(await hello(near, ada.platform.signer, ada.self));
  expect(
    faultOf(
      await clock.finish(
        shake(far, bob, { admits: () => 'This identity may not take part here.' }),
      ),
    ),
  ).toBe('refused: This identity may not take part here.');
  await clock.advance(10);
  expect(heard.at(-1)).toMatchObject({ t: 'bye', code: 'refused' });
});

const networkKey = new Uint8Array(32).fill(7);
const privateNetwork = ['a'.repeat(64), 'a'.repeat(64)] as const;

/**
 * A complete hello with a MAC under `key`, as `self` would send it over `link` in the remote role.
 */
async function keyedHello(
  link: Link,
  { platform, self }: Tab,
  key: Uint8Array,
  role: 'dialler' | 'dialled' = link.dialled ? 'dialler' : 'dialled',
) {
  const plainHello = decodeWire((await hello(link, platform.signer, self)).subarray(1)) as {
    hello: Uint8Array;
  };
  const mac = hmacSha256(
    key,
    macBytes(link.binding, role, self.peer, link.remote, plainHello.hello),
  );
  return sent({ ...plainHello, mac });
}

test('two tabs with the key of a private network connect', async () => {
  const { clock, ada, bob, connect, shake } = await setUp(privateNetwork);
  const [near, far] = await connect();
  const [a, b] = await both(
    clock,
    shake(near, ada, { networkKey }),
    shake(far, bob, { networkKey }),
  );
  expect(a).toMatchObject({ ok: true, value: { peer: bob.self.peer } });
  expect(b).toMatchObject({ ok: true, value: { peer: ada.self.peer } });
});

const noKey = 'refused: The other tab could not prove that it has the key of this network.';

test.each<[string, Uint8Array | undefined]>([
  ['another key', new Uint8Array(32).fill(8)],
  ['no key', undefined],
])(
  'a peer that claims a private network and has %s is refused, whichever side dialled',
  async (_, theirs) => {
    const { clock, ada, bob, connect, shake } = await setUp(privateNetwork);
    const [near, far] = await connect();
    const [, b] = await both(
      clock,
      shake(near, ada, { networkKey: theirs }),
      shake(far, bob, { networkKey }),
    );
    expect(faultOf(b!)).toBe(noKey);
    const [second, other] = await connect();
    const [a] = await both(
      clock,
      shake(second, ada, { networkKey }),
      shake(other, bob, { networkKey: theirs }),
    );
    expect(faultOf(a!)).toMatch(/^refused/);
  },
);

test('a dialled tab in a private network reveals nothing to a peer without the key', async () => {
  const { clock, ada, bob, connect, shake } = await setUp(privateNetwork);
  const [near, far] = await connect();
  const heard: unknown[] = [];
  near.control.onMessage((message) => heard.push(decodeWire(message.subarray(1))));
  near.control.send(await keyedHello(near, ada, new Uint8Array(32)));
  expect(faultOf(await clock.finish(shake(far, bob, { networkKey })))).toBe(noKey);
  await clock.advance(10);
  expect(heard).toEqual([{ t: 'bye', code: 'network', sentence: expect.any(String) }]);
});

test('a MAC cannot be replayed on another link or in the other role', async () => {
  const { clock, ada, bob, connect, shake } = await setUp(privateNetwork);
  const [first] = await connect();
  const recorded = decodeWire((await keyedHello(first, ada, networkKey)).subarray(1)) as {
    mac: Uint8Array;
  };
  const [second, far] = await connect();
  // A valid proof for this link, from an attacker who stole the identity but not the network key.
  const fresh = decodeWire(
    (await hello(second, ada.platform.signer, ada.self)).subarray(1),
  ) as object;
  second.control.send(sent({ ...fresh, mac: recorded.mac }));
  expect(faultOf(await clock.finish(shake(far, bob, { networkKey })))).toBe(noKey);
  const [third, thirdFar] = await connect();
  third.control.send(await keyedHello(third, ada, networkKey, 'dialled'));
  expect(faultOf(await clock.finish(shake(thirdFar, bob, { networkKey })))).toBe(noKey);
});
