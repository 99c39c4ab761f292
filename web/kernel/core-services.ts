// The two services that every kernel has, whatever its boot document lists: its own, and its clock.
import type { Dispatcher } from './dispatcher.ts';
import { FaultError, unwrap } from './lib/outcome.ts';
import { userServicesMax } from './limits.ts';
import type { Clock } from './platform.ts';
import { operation } from './protocol/contract.ts';
import { clockContract, clockStepMs } from './protocol/contracts/clock.ts';
import {
  kernelContract,
  type PublicResources,
  type UserListener,
} from './protocol/contracts/kernel.ts';
import { empty } from './protocol/schemas.ts';
import type { RequestVerb } from './protocol/transport/request-verbs.ts';
import { WithBuffers, type Call, type Service } from './service.ts';
import type { Registration } from './uri-manager.ts';

export function kernelService(dispatcher: Dispatcher): Service<typeof kernelContract> {
  const context = dispatcher.context(kernelContract);
  const registrations = new Map<string, Registration>();
  const publish = () => context.publish('userServices', { count: registrations.size });
  return {
    contract: kernelContract,
    handlers: {
      services: {
        query: () => dispatcher.listServices(),
        create: ({ name, resources, listener }) => {
          if (registrations.size >= userServicesMax)
            throw new FaultError('overloaded', `A peer may register ${userServicesMax} services.`);
          const service = userService(name ?? dispatcher.uris.unusedName(), resources, listener);
          const registration = unwrap(dispatcher.register(service));
          registrations.set(registration.name, registration);
          publish();
          return { name: registration.name };
        },
        delete: ({ name }) => {
          registrations.get(name)?.remove();
          registrations.delete(name);
          publish();
          return {};
        },
      },
      requests: {
        submit: async ({ uri, verb, timeoutMs }, { buffers }) => {
          const answer = unwrap(await dispatcher.askAsUser(uri, verb, { buffers, timeoutMs }));
          return new WithBuffers(answer.body, answer.buffers);
        },
      },
    },
    start: () => undefined,
  };
}

function userService(name: string, resources: PublicResources, listener: UserListener): Service {
  const tableOf = <T>(entry: (resource: string, verb: RequestVerb) => T) =>
    Object.fromEntries(
      Object.entries(resources).map(([resource, verbs]) => [
        resource,
        Object.fromEntries(verbs.map((verb) => [verb, entry(resource, verb)])),
      ]),
    );
  const handlers = tableOf((resource, verb) => async (_: unknown, call: Call) => {
    const { from: peer, identity, path, buffers, timeoutMs } = call;
    const request = { resource, verb, path, value: buffers[0], peer, identity, timeoutMs };
    return new WithBuffers({}, [await listener(request)]);
  });
  return {
    contract: { name, resources: tableOf(() => operation('public', empty, empty)), publishes: {} },
    handlers,
    start: () => undefined,
  };
}

export const clockService = (clock: Clock): Service<typeof clockContract> => ({
  contract: clockContract,
  handlers: { time: { get: () => Math.floor(clock.wall() / clockStepMs) * clockStepMs } },
  start: () => undefined,
});
