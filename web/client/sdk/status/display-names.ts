import { namesContract } from '../../../protocol/contracts/names.ts';
import { rosterContract } from '../../../protocol/contracts/roster.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { Bus, Self } from '../../../platform/service.ts';

/**
 * The identities that have been looked up. Reading the roster makes other tabs report, so it is
 * read only once for each identity.
 */
const lookedUp = new WeakMap<Self, Set<string>>();
const lookedUpMax = 4_096;

/** Returns the chosen names that this peer knows, once it has looked up those of `identities`. */
export async function displayNamesOf(
  bus: Bus,
  identities: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  if (identities.length === 0) return new Map();
  const done = lookedUp.get(bus.self) ?? new Set();
  lookedUp.set(bus.self, done);
  if (identities.some((identity) => !done.has(identity)))
    await bus.ask(rosterContract.listMachines, {});
  for (const identity of identities) done.add(identity);
  evictOldest(done, Math.max(lookedUpMax, identities.length));
  return knownNames(bus);
}

async function knownNames(bus: Bus): Promise<Map<string, string>> {
  const reply = await bus.ask(namesContract.listNames, {});
  return new Map(
    reply.ok ? reply.value.body.names.map(({ identity, name }) => [identity, name]) : [],
  );
}
