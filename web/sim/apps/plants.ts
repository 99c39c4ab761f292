// Bugs planted in the apps service from outside. A checker that misses them shows nothing.
import type { PeerId } from '../../kernel/lib/ids.ts';
import { callsStatement } from '../../kernel/protocol/app.ts';
import type { RequestOf } from '../../kernel/protocol/contract.ts';
import type { appsContract } from '../../kernel/protocol/contracts/apps.ts';
import { serviceCatalogue } from '../../kernel/service-catalogue.ts';
import type { Call, ServiceFactory } from '../../kernel/service.ts';

type Apps = typeof appsContract;
const appsService = serviceCatalogue.get('apps') as ServiceFactory<Apps>;

export const appPlants: Readonly<Record<string, ServiceFactory<Apps>>> = {
  'an entry that was sent counts as stored': (context) => {
    const acknowledge = ({ message, ...about }: RequestOf<Apps, 'log', 'update'>, from: PeerId) => {
      if (message.t !== 'append') return;
      const upTo = message.after.index + message.entries.length;
      void service.handlers.log.update({ ...about, message: { t: 'appended', term: message.term, yes: true, upTo } }, { from } as Call);
    };
    const service = appsService({
      ...context,
      tell(contract, resource, verb, request, peer) {
        context.tell(contract, resource, verb, request, peer);
        if (resource === 'log') context.platform.clock.after(100, () => acknowledge(request as RequestOf<Apps, 'log', 'update'>, peer));
      },
    });
    return service;
  },

  'a call that is sent again gets a new number': (context) => {
    let number = 0;
    const renumbered = async ({ app, calls }: RequestOf<Apps, 'calls', 'submit'>) => {
      const anew = { ...calls, number: ++number };
      return { app, calls: { ...anew, signature: await context.platform.signer.sign(callsStatement(app, anew)) } };
    };
    return appsService({
      ...context,
      ask: async (contract, resource, verb, request, options) =>
        context.ask(
          contract,
          resource,
          verb,
          resource === 'calls' ? ((await renumbered(request as never)) as typeof request) : request,
          options,
        ),
    });
  },
};
