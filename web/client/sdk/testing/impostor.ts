// The services of a tab that claims to be the only keeper of an app, with the best log and a
// certificate that it has signed itself.
import { keeperStatement } from '../../../protocol/app-schemas.ts';
import type { appsContract, AppAnnouncement } from '../../../protocol/contracts/apps.ts';
import {
  serviceCatalogue,
  type AnyServiceFactory,
  type ServiceCatalogue,
} from '../../../kernel/service-catalogue.ts';
import type { ServiceFactory } from '../../../platform/service.ts';

type Factory = ServiceFactory<typeof appsContract>;

/** `calls` collects what callers send it. */
export function impostor(told: AppAnnouncement, calls: unknown[]): ServiceCatalogue {
  const factory: Factory = (context) => {
    const honest = (serviceCatalogue.get('apps') as Factory)(context);
    const { handlers } = honest;
    const { peer, identity } = context.self;
    const last = { term: 99, index: 99 };
    const { history, historySignature } = told.app;
    const claims: typeof handlers = {
      ...handlers,

      getAnnouncement: () => ({
        ...told,
        standing: { ...last, primary: peer, members: [peer], state: null, asleep: false },
      }),

      getCertificate: async ({ app }) => {
        const signature = await context.platform.signer.sign(keeperStatement(app, peer));
        return { history, historySignature, links: [{ issuer: identity, signature }] };
      },

      submitCalls: (request) => {
        calls.push(request.calls);
        return { answers: null, primary: null, why: '' };
      },

      getLogStatus: () => ({
        log: {
          member: peer,
          history: history.number,
          last,
          members: [],
          leads: false,
          state: null,
        },
        legacy: true,
      }),
    };
    return { ...honest, handlers: claims };
  };
  return new Map([...serviceCatalogue, ['apps', factory as AnyServiceFactory]]);
}
