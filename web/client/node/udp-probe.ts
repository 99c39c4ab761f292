// Finds the ICE servers that this machine reaches over UDP, by STUN binding requests (RFC 8489).
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';

const retransmitMs = 250;
const probeMsMax = 2_000;
/** How long the other servers have after a response. */
const graceMs = 300;
const bindingRequest = Buffer.from('000100002112a442', 'hex');

/** False if none of `urls` responds, or none uses UDP. */
export const isReachableOverUdp = async (urls: readonly string[]): Promise<boolean> =>
  (await respondingOverUdp(urls)).length > 0;

/** Those of `urls` that respond. Never rejects. */
export async function respondingOverUdp(urls: readonly string[]): Promise<string[]> {
  const targets = urls.flatMap((url) => {
    const [, host, port = '3478'] =
      /^(?:stun|turn):([^:?[]+)(?::(\d+))?(?:\?transport=udp)?$/.exec(url) ?? [];
    return host === undefined ? [] : [{ url, host, port: Number(port), id: randomBytes(12) }];
  });
  if (targets.length === 0) return [];
  const silent = new Set(targets);
  const socket = createSocket('udp4').on('error', () => undefined);
  const send = () => {
    for (const { host, port, id } of silent)
      socket.send([bindingRequest, id], port, host, () => undefined);
  };
  const retransmission = setInterval(send, retransmitMs);
  let deadline: NodeJS.Timeout | undefined;
  send();
  await new Promise<void>((resolve) => {
    deadline = setTimeout(resolve, probeMsMax);
    socket.on('message', (message) => {
      for (const target of silent) {
        if (!message.subarray(8, 20).equals(target.id)) continue;
        silent.delete(target);
        clearTimeout(deadline);
        deadline = setTimeout(resolve, silent.size === 0 ? 0 : graceMs);
      }
    });
  });
  clearInterval(retransmission);
  clearTimeout(deadline);
  socket.close();
  return targets.filter((target) => !silent.has(target)).map(({ url }) => url);
}
