// Runs in the browser fallback's hidden page: relays between the site's /embed frame and the
// WebSocket to Node.
import { portVersion, type WindowMessage } from '../../sdk/remote/port-protocol.ts';
import { messageReader, messageWriter } from '../message-codec.ts';

export interface BridgeOptions {
  readonly socketUrl: string;
  readonly origin: string;
  readonly identity: string;
  readonly networkKey: string | null;
}

const bufferedBytesMax = 16 * 2 ** 20;
const drainPollMs = 5;

function bridge({ socketUrl, origin, identity, networkKey }: BridgeOptions): void {
  const socket = Object.assign(new WebSocket(socketUrl), { binaryType: 'arraybuffer' });
  const { port1, port2 } = new MessageChannel();
  const receive = messageReader((message) => port1.postMessage(message));
  const write = async (frame: string | ArrayBuffer) => {
    socket.send(frame);
    // A WebSocket has no event for a drained buffer.
    while (socket.bufferedAmount > bufferedBytesMax)
      await new Promise((resolve) => setTimeout(resolve, drainPollMs));
  };
  const send = messageWriter(write, () => socket.close());
  socket.onmessage = ({ data }: MessageEvent<string | ArrayBuffer>) => receive(data);
  port1.onmessage = ({ data }) => {
    try {
      send(data);
    } catch (error) {
      send({
        t: 'fault',
        id: (data as { id?: number }).id,
        fault: { code: 'internal', message: `Cannot send the response: ${String(error)}` },
      });
    }
  };

  const frame = Object.assign(document.createElement('iframe'), { src: `${origin}/embed` });
  addEventListener(
    'message',
    ({ source, origin: from, data }: MessageEvent<Partial<WindowMessage> | null>) => {
      if (source !== frame.contentWindow || from !== origin || data?.lull !== 'up') return;
      if (data.version === portVersion)
        return frame.contentWindow!.postMessage(
          { lull: 'open', version: portVersion, identity, network: networkKey },
          origin,
          [port2],
        );
      send({
        t: 'refused',
        fault: {
          code: 'unreachable',
          message: `${origin} runs a newer version of Lull. Update this package.`,
        },
      });
    },
  );
  socket.onopen = () => document.body.append(frame);
}

Object.assign(globalThis, { lullBridge: bridge });
