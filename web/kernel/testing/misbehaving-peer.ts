// A peer that completes a valid handshake with a kernel, and then sends whatever the test wants.
import { makePeerId, type PeerId } from '../../lib/ids.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { Link, Platform } from '../../platform/ports.ts';
import { handshake } from '../network/handshake.ts';
import { fragmentLast } from '../../protocol/transport/frame.ts';
import type { Self } from '../../platform/service.ts';
import type { MemoryNetwork } from './memory-transport.ts';
import { testPlatform } from './test-kernel.ts';
import type { VirtualClock } from './virtual-clock.ts';

export interface MisbehavingPeer {
  readonly platform: Platform;
  readonly self: Self;
  readonly peer: PeerId;
  readonly link: Link;
  /** The control frames received; only unfragmented ones are decoded. */
  readonly heard: () => Record<string, unknown>[];
  readonly send: (frame: unknown) => void;
  /** A valid request to the victim's clock. */
  readonly request: (more?: Record<string, unknown>) => Record<string, unknown>;
}

export async function connectMisbehavingPeer(
  name: string,
  clock: VirtualClock,
  net: MemoryNetwork,
  victim: Self,
): Promise<MisbehavingPeer> {
  const { platform } = testPlatform({ name, clock, transport: net.transport() });
  const { identity } = platform.signer;
  const peer = makePeerId(identity, platform.random.bytes(8));
  const self = { ...victim, peer, identity };
  await platform.transport.start(peer, () => undefined);
  const dialled = await clock.finish(platform.transport.dial(victim.peer));
  if (!dialled.ok) throw new Error(dialled.fault.message);
  const link = dialled.value;
  const proven = await clock.finish(
    handshake(link, platform, self, {
      bindings: ['msgpack'],
      store: null,
      admits: () => undefined,
    }),
  );
  if (!proven.ok) throw new Error(proven.fault.message);
  const messages: Uint8Array[] = [];
  proven.value.listen(
    (message) => messages.push(message),
    () => undefined,
  );
  await clock.advance(5);
  return {
    platform,
    self,
    peer,
    link,
    heard: () =>
      messages.map((message) => decodeWire(message.subarray(1)) as Record<string, unknown>),
    send: (frame) => link.control.send(Uint8Array.from([fragmentLast, ...encodeWire(frame)])),
    request: (more) => ({
      t: 'request',
      id: 1,
      to: 'clock/time',
      from: 'test',
      verb: 'get',
      deadline: 1_000,
      trace: '0'.repeat(16),
      body: {},
      ...more,
    }),
  };
}
