// Bugs injected into the apps service, to prove that the linearizability check catches them.
import type { PeerId } from '../../../web/lib/ids.ts';
import { success } from '../../../web/lib/outcome.ts';
import { decodeWire, encodeWire } from '../../../web/lib/encoding/wire-codec.ts';
import type { Clock, Storage } from '../../../web/platform/ports.ts';
import { callsStatement } from '../../../web/protocol/app-schemas.ts';
import type { RequestOf } from '../../../web/protocol/contract.ts';
import { appsContract } from '../../../web/protocol/contracts/apps.ts';
import { serviceCatalogue } from '../../../web/kernel/service-catalogue.ts';
import type { Call, ServiceFactory } from '../../../web/platform/service.ts';
import type { LogHeader } from '../../../web/kernel/services/apps/raft/log-store.ts';

type Apps = typeof appsContract;
const appsService = serviceCatalogue.get('apps') as ServiceFactory<Apps>;

const withStorage =
  (change: (storage: Storage, clock: Clock) => Partial<Storage>): ServiceFactory<Apps> =>
  (context) => {
    const { storage, clock } = context.platform;
    const changes = change(storage, clock);
    const planted = new Proxy(storage, {
      get(real, key: keyof Storage) {
        const member = changes[key] ?? real[key];
        return typeof member === 'function' ? member.bind(real) : member;
      },
    });
    return appsService({ ...context, platform: { ...context.platform, storage: planted } });
  };

export const appPlants: Readonly<Record<string, ServiceFactory<Apps>>> = {
  'an entry is acknowledged before it is on disk': withStorage((storage, clock) => ({
    write(ops) {
      clock.after(1_000, () => void storage.write(ops));
      return Promise.resolve(success(undefined));
    },
  })),

  'a member that has lost its entries keeps its vote': withStorage((storage) => ({
    async entries(table, prefix) {
      const found = await storage.entries(table, prefix);
      if (!found.ok || !prefix.includes('/header/')) return found;
      const emptied = (header: LogHeader) => ({
        ...header,
        last: { term: header.snapshot.term, index: header.snapshot.index },
      });
      return success(
        found.value.map(
          ([key, value]) =>
            [key, encodeWire(emptied(decodeWire(value as Uint8Array) as LogHeader))] as const,
        ),
      );
    },
  })),

  'an entry that was sent counts as stored': (context) => {
    const acknowledge = (
      { message, ...about }: RequestOf<Apps['sendRaftMessage']>,
      from: PeerId,
    ) => {
      if (message.t !== 'append-entries') return;
      const matchIndex = message.after.index + message.entries.length;
      void service.handlers.sendRaftMessage(
        {
          ...about,
          message: { t: 'append-response', term: message.term, success: true, matchIndex },
        },
        { from } as Call,
      );
    };
    const service = appsService({
      ...context,
      tell(operation, request, peer) {
        context.tell(operation, request, peer);
        if (operation === appsContract.sendRaftMessage)
          context.platform.clock.after(100, () =>
            acknowledge(request as RequestOf<Apps['sendRaftMessage']>, peer),
          );
      },
    });
    return service;
  },

  'a call that is sent again gets a new number': (context) => {
    let number = 0;
    const renumbered = async ({ app, calls }: RequestOf<Apps['submitCalls']>) => {
      const renumberedCalls = { ...calls, number: ++number };
      return {
        app,
        calls: {
          ...renumberedCalls,
          signature: await context.platform.signer.sign(callsStatement(app, renumberedCalls)),
        },
      };
    };
    return appsService({
      ...context,
      ask: async (operation, request, options) =>
        context.ask(
          operation,
          operation === appsContract.submitCalls
            ? ((await renumbered(request as never)) as typeof request)
            : request,
          options,
        ),
    });
  },
};
