// The browser fallback: the site's own kernel in a headless Chromium, reached through a hidden page
// on this machine.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { bridgeScript } from 'virtual:bridge-script';
import { WebSocketServer, type WebSocket } from 'ws';
import { LullError, messageOf } from '../../sdk/errors.ts';
import type { Port } from '../../sdk/remote/port-calls.ts';
import { PortEvents, type Channel } from '../channel.ts';
import type { SiteAddress } from '../site.ts';
import type { BridgeOptions } from './bridge-page.ts';
import { startCrossOriginServer } from './cross-origin-server.ts';
import { Profile, embeddedStorageArgs } from './profile.ts';
import { chromiumArgsForSite } from './site-args.ts';
import { messageReader, messageWriter } from '../message-codec.ts';

const page =
  '<!doctype html><meta charset="utf-8"><title>Lull</title><script type="module" src="/bridge.js"></script><body>';
const socketMsMax = 20_000;

/**
 * `cause` says why the peer cannot run in Node.
 * @throws LullError 'unreachable' without a browser
 */
export async function openBrowserChannel(
  address: SiteAddress,
  identity: string,
  cause: string,
): Promise<Channel> {
  // Other programs on this machine cannot guess the path.
  const path = `/${randomUUID()}`;
  const sockets = new WebSocketServer({ host: '127.0.0.1', port: 0, path, maxPayload: 0 });
  const [host] = await Promise.all([
    startCrossOriginServer({ '/': page, '/bridge.js': bridgeScript }),
    once(sockets, 'listening'),
  ]);
  let profile: Profile | undefined;
  const close = async () => {
    await profile?.close();
    sockets.close();
    await host.close();
  };
  try {
    // The browser must outlive a signal, so that the job can still be paused or cancelled.
    profile = await Profile.open({
      extraArgs: [...embeddedStorageArgs, ...chromiumArgsForSite(address)],
      leavesSignals: true,
    });
    const tab = await profile.context.newPage();
    await tab.goto(`${host.origin}/`);
    const socketUrl = `ws://127.0.0.1:${(sockets.address() as AddressInfo).port}${path}`;
    const options: BridgeOptions = {
      socketUrl,
      origin: address.origin,
      networkKey: address.networkKey,
      identity,
    };
    const [port] = await Promise.all([
      once(sockets, 'connection', { signal: AbortSignal.timeout(socketMsMax) }).then(([socket]) =>
        portOver(socket as WebSocket),
      ),
      tab.evaluate(
        (bridgeOptions) =>
          (Reflect.get(globalThis, 'lullBridge') as (options: BridgeOptions) => void)(
            bridgeOptions,
          ),
        options,
      ),
    ]);
    return { port, close };
  } catch (error) {
    await close();
    const [reason] = messageOf(error).split('\n');
    throw new LullError(
      'unreachable',
      `${cause}, so a browser is needed, but none could be started: ${reason}`,
    );
  }
}

function portOver(socket: WebSocket): Port {
  const events = new PortEvents();
  const receive = messageReader((message) => events.emit('message', message));
  socket.pause();
  socket.on('message', (data: Buffer<ArrayBuffer>, isBinary) =>
    receive(isBinary ? data : data.toString()),
  );
  socket.on('close', () => events.emit('close')).on('error', () => undefined);
  const write = (frame: string | ArrayBuffer) =>
    new Promise<void>((resolve) => socket.send(frame, () => resolve()));
  const refuse = (error: unknown) =>
    events.emit('message', {
      t: 'refused',
      fault: { code: 'bad-input', message: `A file could not be read: ${String(error)}` },
    });
  return {
    postMessage: messageWriter(write, refuse),
    addEventListener: events.addEventListener,
    start: () => socket.resume(),
    close: () => socket.terminate(),
  };
}
