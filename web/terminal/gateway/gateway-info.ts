// The facts that a client checks before it reuses a running gateway.
import { createHash } from 'node:crypto';
import { parseInvite } from '../../kernel/lib/identity/invite-link.ts';

export interface GatewayInfo {
  /** Identifies the private network without revealing its key; null for the public one. */
  readonly network: string | null;
  /** The gateway exits with the program that started it. */
  readonly attached: boolean;
}

export function gatewayInfoOf({
  url,
  attached,
}: {
  readonly url: string | undefined;
  readonly attached: boolean;
}): GatewayInfo {
  const invite = url === undefined ? undefined : parseInvite(new URL(url).hash);
  return {
    network:
      typeof invite === 'object'
        ? createHash('sha256').update(`gateway ${invite.key}`).digest('hex')
        : null,
    attached,
  };
}
