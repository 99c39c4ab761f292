// The real PeerJS on fake sockets. e2e/specs/network/adapters.spec.ts tests links, in a browser.
import { expect, onTestFinished, test, vi } from 'vitest';
import { peerId } from '../../lib/ids.ts';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';

/** It never reports a loss, like a socket whose address has gone. */
class SilentSocket {
  static all: SilentSocket[] = [];
  onmessage: ((event: { data: string }) => void) | null = null;
  closed = false;

  constructor() {
    SilentSocket.all.push(this);
  }

  accept(): void {
    this.onmessage?.({ data: JSON.stringify({ type: 'OPEN' }) });
  }

  close(): void {
    this.closed = true;
  }
}

vi.stubGlobal('WebSocket', SilentSocket);
vi.stubGlobal(
  'RTCPeerConnection',
  class {
    createDataChannel = () => ({ close: () => undefined });
    close = () => undefined;
  },
);
const { peerjsTransport } = await import('./peerjs-transport.ts');
await import('peerjs');

async function startTransport() {
  const sockets: SilentSocket[] = (SilentSocket.all = []);
  const clock = new VirtualClock();
  const listeners = new Set<() => void>();
  const transport = peerjsTransport({
    clock,
    random: seededRandom('transport'),
    server: { host: 'lull.test', port: 80, path: '/peerjs', secure: false },
    ice: { list: () => [], ready: () => Promise.resolve() },
    report: () => undefined,
    tokenOf: () => Promise.resolve('token'),
    onServerLost: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  });
  onTestFinished(() => transport.stop());
  void transport.start(peerId(`${'a'.repeat(32)}-${'b'.repeat(16)}`), () => undefined);
  await vi.waitUntil(() => sockets.length === 1);
  return { clock, sockets, transport, loseServer: () => listeners.forEach((run) => run()) };
}

test('reconnects when the directory has lost the server, and not before', async () => {
  const { clock, sockets, transport, loseServer } = await startTransport();
  sockets[0]!.accept();
  await clock.advance(600_000);
  expect(transport.introduces()).toBe(true);
  loseServer();
  expect(transport.introduces()).toBe(false);
  await clock.advance(500);
  sockets[1]!.accept();
  expect(transport.introduces()).toBe(true);
});

test('abandons a socket that does not open, and tries another', async () => {
  const { clock, sockets, transport } = await startTransport();
  await clock.until(() => sockets.length === 3, 60_000);
  expect(sockets.map(({ closed }) => closed)).toEqual([true, true, false]);
  sockets[2]!.accept();
  expect(transport.introduces()).toBe(true);
});
