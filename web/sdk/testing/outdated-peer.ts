// Makes one peer look like a tab that predates manifest version 3.
import type { PeerId } from '../../kernel/lib/ids.ts';
import { failure } from '../../kernel/lib/outcome.ts';
import type { Bus } from '../../kernel/service.ts';

export function withOutdatedPeer(bus: Bus, peer: PeerId): Bus {
  const ask: Bus['ask'] = async (contract, resource, verb, request, options) =>
    (resource === 'aliases' || resource === 'versions') && options?.peer === peer
      ? failure('unknown-uri', 'No such resource.')
      : bus.ask(contract, resource, verb, request, options);
  return { ...bus, ask };
}
