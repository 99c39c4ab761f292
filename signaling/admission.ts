// Decides who may use a private site: only those who know the id of its network, which is a hash of
// the invite link's key.
import { timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { networkHeader } from '../web/protocol/signaling/directory.ts';
import { dormantNetworkOf } from '../web/protocol/signaling/tracker.ts';

export class Admission {
  readonly isPrivate: boolean;
  #networkId: string | undefined;

  /** Without `onlyNetwork`, everybody is admitted. Until it resolves, nobody is. */
  constructor(onlyNetwork: Promise<string> | undefined) {
    this.isPrivate = onlyNetwork !== undefined;
    void onlyNetwork?.then((id) => (this.#networkId = id));
  }

  admitsNetwork(network: string): boolean {
    if (!this.isPrivate) return true;
    const id = this.#networkId;
    return id !== undefined && [id, dormantNetworkOf(id)].some((own) => isSame(own, network));
  }

  /**
   * Admits a request by its header alone, because behind a tunnel all requests come from this
   * machine.
   */
  admitsRequest({ headers }: IncomingMessage): boolean {
    return this.admitsNetwork(String(headers[networkHeader.toLowerCase()] ?? ''));
  }
}

function isSame(secret: string, given: string): boolean {
  const [a, b] = [Buffer.from(secret), Buffer.from(given)];
  return a.length === b.length && timingSafeEqual(a, b);
}
