// Finds the ICE servers that this machine reaches over UDP, by STUN binding requests (RFC 8489).
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';

const retransmitMs = 250;
const probeMsMax = 2_000;
/** How long the other servers have after a response. */
const graceMs = 300;
const bindingRequest = Buffer.from('000100002112a442', 'hex');
const headerBytes = 20;
const xorMappedAddress = 0x0020;

export interface UdpProbe {
  readonly url: string;
  readonly responds: boolean;
  /** This machine's IPv4 address, as that server sees it. */
  readonly mappedAddress?: string | undefined;
}

/** Returns the `urls` that respond. Never rejects. */
export const respondingOverUdp = async (urls: readonly string[]): Promise<string[]> =>
  (await probeOverUdp(urls)).filter(({ responds }) => responds).map(({ url }) => url);

/** Omits servers that do not use UDP and IPv4. Never rejects. */
export async function probeOverUdp(
  urls: readonly string[],
  { waitsForAll = false } = {},
): Promise<UdpProbe[]> {
  const targets = urls.flatMap((url) => {
    const [, host, port = '3478'] =
      /^(?:stun|turn):([^:?[]+)(?::(\d+))?(?:\?transport=udp)?$/.exec(url) ?? [];
    const isValid = host !== undefined && Number(port) > 0 && Number(port) < 65_536;
    return isValid ? [{ url, host, port: Number(port), id: randomBytes(12) }] : [];
  });
  if (targets.length === 0) return [];
  const silent = new Set(targets);
  const mapped = new Map<string, string | undefined>();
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
        if (!message.subarray(8, headerBytes).equals(target.id)) continue;
        silent.delete(target);
        mapped.set(target.url, mappedAddressOf(message));
        if (waitsForAll && silent.size > 0) continue;
        clearTimeout(deadline);
        deadline = setTimeout(resolve, silent.size === 0 ? 0 : graceMs);
      }
    });
  });
  clearInterval(retransmission);
  clearTimeout(deadline);
  socket.close();
  return targets.map(({ url }) => ({
    url,
    responds: mapped.has(url),
    mappedAddress: mapped.get(url),
  }));
}

function mappedAddressOf(response: Buffer): string | undefined {
  // Each attribute has a type and a length, and is padded to four bytes.
  for (let at = headerBytes; at + 12 <= response.length;) {
    const length = response.readUInt16BE(at + 2);
    if (response.readUInt16BE(at) === xorMappedAddress && length === 8)
      return [0, 1, 2, 3].map((i) => response[at + 8 + i]! ^ bindingRequest[4 + i]!).join('.');
    at += 4 + 4 * Math.ceil(length / 4);
  }
  return undefined;
}
