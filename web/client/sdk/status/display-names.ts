import { namesClient } from '../../../kernel/clients/names.ts';
import { rosterClient } from '../../../kernel/clients/roster.ts';
import type { Bus } from '../../../kernel/service.ts';

/** The chosen names that this peer knows. The roster is read if one of `identities` has none yet. */
export async function displayNamesOf(
  bus: Bus,
  identities: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  if (identities.length === 0) return new Map();
  const known = await knownNames(bus);
  if (identities.every((identity) => known.has(identity))) return known;
  await rosterClient.listMachines(bus);
  return knownNames(bus);
}

async function knownNames(bus: Bus): Promise<Map<string, string>> {
  const reply = await namesClient.listNames(bus);
  return new Map(
    reply.ok ? reply.value.body.names.map(({ identity, name }) => [identity, name]) : [],
  );
}
