// Tests for outbound UDP by sending a STUN binding request (RFC 8489) to the site's ICE servers.
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';

const retransmitMs = 250;
const probeMsMax = 2_000;
const bindingRequest = Buffer.from('000100002112a442', 'hex');

/** False if none of `urls` responds, or none uses UDP. */
export function isReachableOverUdp(urls: readonly string[]): Promise<boolean> {
  const targets = urls.flatMap((url) => {
    const [, host, port = '3478'] =
      /^(?:stun|turn):([^:?[]+)(?::(\d+))?(?:\?transport=udp)?$/.exec(url) ?? [];
    return host === undefined ? [] : [{ host, port: Number(port) }];
  });
  if (targets.length === 0) return Promise.resolve(false);
  const transaction = randomBytes(12);
  const socket = createSocket('udp4').on('error', () => undefined);
  const send = () => {
    for (const { host, port } of targets)
      socket.send([bindingRequest, transaction], port, host, () => undefined);
  };
  const retransmission = setInterval(send, retransmitMs);
  let deadline: NodeJS.Timeout;
  send();
  return new Promise<boolean>((resolve) => {
    deadline = setTimeout(resolve, probeMsMax, false);
    socket.on('message', (message) => message.subarray(8, 20).equals(transaction) && resolve(true));
  }).finally(() => {
    clearInterval(retransmission);
    clearTimeout(deadline);
    socket.close();
  });
}
