// The facts that a client checks before it reuses a running gateway.
import { createHash } from 'node:crypto';
import type { NodeNet } from '../../client/node/connect.ts';
import { version } from '../../client/node/version.ts';
import { parseInvite } from '../../lib/identity/invite-link.ts';
import type { GatewayCommand } from '../commands/gateway.ts';
import { countOtherPeers } from '../output/job-status.ts';

export interface GatewayInfo {
  /** Identifies the private network without revealing its key; null for the public one. */
  readonly network: string | null;
  /** The gateway exits with the program that started it. */
  readonly attached: boolean;
}

export function gatewayInfoOf({ url, attached }: GatewayCommand): GatewayInfo {
  const invite = url === undefined ? undefined : parseInvite(new URL(url).hash);
  return {
    network:
      typeof invite === 'object'
        ? createHash('sha256').update(`gateway ${invite.key}`).digest('hex')
        : null,
    attached,
  };
}

export const networkInfoOf = (net: NodeNet, about: GatewayInfo) => ({
  site: net.site,
  identity: net.self.identity,
  name: net.self.name,
  others: countOtherPeers(net),
  version,
  embedded: net.embedded,
  hasStrangers: net.hasStrangers,
  ...about,
});

export const soleCopyNote = (kind: 'job' | 'file', { attached }: GatewayInfo): string =>
  `Only the gateway has this ${kind} so far. Until a donor or a store takes a copy, ${
    attached
      ? `the gateway stays in the background (process ${process.pid}): leave this machine on`
      : 'leave the gateway running'
  }.`;
