// Recognises tabs that predate manifest version 3. Their handshake and offers look the same as those of current tabs.
import type { JobId, PeerId } from './lib/ids.ts';
import { ledgerContract } from './protocol/contracts/ledger.ts';
import { usageContract } from './protocol/contracts/usage.ts';
import type { Bus } from './service.ts';

const options = (peer: PeerId) => ({ peer, timeoutMs: 2_000 });

/** Undefined if the probe is inconclusive. */
export async function isOutdatedTab(bus: Bus, peer: PeerId): Promise<boolean | undefined> {
  const probe = () => bus.ask(ledgerContract, 'aliases', 'query', {}, options(peer));
  const first = await probe();
  if (first.ok || first.fault.code !== 'unknown-uri') return first.ok ? false : undefined;
  // A tab that is still starting has no ledger at all.
  const query = { jobsKnown: '0'.repeat(64), window: null, clocks: [], over: [] };
  if (!(await bus.ask(ledgerContract, 'clocks', 'query', query, options(peer))).ok) return undefined;
  const second = await probe();
  return second.ok ? false : second.fault.code === 'unknown-uri' || undefined;
}

/** Recognises tabs that predate manifest version 4 and layer modules, which came with final statements. One that is still starting looks the same. */
export async function predatesVersion4(bus: Bus, peer: PeerId, job: JobId): Promise<boolean> {
  const reply = await bus.ask(usageContract, 'finals', 'get', { job }, options(peer));
  return !reply.ok && reply.fault.code === 'unknown-uri';
}
