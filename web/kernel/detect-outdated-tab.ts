// Recognises tabs that predate a manifest version. Their handshake and offers look the same as
// those of current tabs.
import type { PeerId } from './lib/ids.ts';
import type { Outcome } from './lib/outcome.ts';
import { ledgerContract } from './protocol/contracts/ledger.ts';
import type { Bus } from './service.ts';

const options = (peer: PeerId) => ({ peer, timeoutMs: 2_000 });

/** Whether the tab predates manifest version 3. Undefined if the probe is inconclusive. */
export const isOutdatedTab = (bus: Bus, peer: PeerId): Promise<boolean | undefined> =>
  lacksResource(bus, peer, () => bus.ask(ledgerContract, 'aliases', 'query', {}, options(peer)));

/**
 * Whether the tab predates manifest version 4 and layer modules. Undefined if the probe is
 * inconclusive.
 */
export const predatesVersion4 = (bus: Bus, peer: PeerId): Promise<boolean | undefined> =>
  lacksResource(bus, peer, () => bus.ask(ledgerContract, 'versions', 'get', {}, options(peer)));

async function lacksResource(
  bus: Bus,
  peer: PeerId,
  probe: () => Promise<Outcome<unknown>>,
): Promise<boolean | undefined> {
  const first = await probe();
  if (first.ok || first.fault.code !== 'unknown-uri') return first.ok ? false : undefined;
  // A tab that is still starting has no ledger at all.
  const query = { jobsKnown: '0'.repeat(64), window: null, clocks: [], over: [] };
  if (!(await bus.ask(ledgerContract, 'clocks', 'query', query, options(peer))).ok)
    return undefined;
  const second = await probe();
  return second.ok ? false : second.fault.code === 'unknown-uri' || undefined;
}
