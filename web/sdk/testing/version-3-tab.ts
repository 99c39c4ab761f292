// The services of a tab that shards jobs, but predates manifest version 4.
import { failure, FaultError } from '../../kernel/lib/outcome.ts';
import { decodeWire } from '../../kernel/lib/encoding/wire-codec.ts';
import type { Call, Service, ServiceContext } from '../../kernel/service.ts';
import {
  serviceCatalogue,
  type AnyServiceFactory,
  type ServiceCatalogue,
} from '../../kernel/service-catalogue.ts';
import type { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import type { shardsContract } from '../../kernel/protocol/contracts/shards.ts';
import { ledgerService } from '../../kernel/services/ledger/service.ts';
import { shardsService } from '../../kernel/services/shards/service.ts';

const unknown = () => Promise.reject(new FaultError('unknown-uri', 'No such resource.'));

function ledger(context: ServiceContext<typeof ledgerContract>): Service<typeof ledgerContract> {
  const service = ledgerService(context);
  const { jobs, leaders } = service.handlers;
  const insert: typeof jobs.insert = (signed, call: Call) => {
    if ((decodeWire(signed.bytes) as { v: number }).v > 3)
      throw new FaultError('malformed', 'The manifest is not understood.');
    return jobs.insert(signed, call);
  };
  const lookup: typeof leaders.lookup = (_, call) => leaders.lookup({ version: 3 }, call);
  return {
    ...service,
    handlers: {
      ...service.handlers,
      jobs: { ...jobs, insert },
      leaders: { ...leaders, lookup },
      versions: { get: unknown },
    },
  };
}

function shards(context: ServiceContext<typeof shardsContract>): Service<typeof shardsContract> {
  const ask: typeof context.ask = async (contract, resource, verb, request, options) =>
    resource === 'offers' && verb === 'lookup'
      ? failure('unknown-uri', 'No such resource.')
      : context.ask(contract, resource, verb, request, options);
  const service = shardsService({ ...context, ask });
  return {
    ...service,
    handlers: { ...service.handlers, offers: { ...service.handlers.offers, lookup: unknown } },
  };
}

export const version3Services: ServiceCatalogue = new Map<string, AnyServiceFactory>([
  ...serviceCatalogue,
  ['ledger', ledger],
  ['shards', shards],
]);
