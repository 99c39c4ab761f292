// The two services that every kernel has, whatever its boot document lists: its own, and its clock.
import type { Dispatcher } from './dispatcher.ts';
import { FaultError, unwrap } from '../lib/outcome.ts';
import { userServicesMax } from '../protocol/limits.ts';
import type { Clock } from '../platform/ports.ts';
import { contract, operation } from '../protocol/contract.ts';
import { clockContract, clockStepMs } from '../protocol/contracts/clock.ts';
import {
  kernelContract,
  type PublicResources,
  type UserListener,
} from '../protocol/contracts/kernel.ts';
import { empty } from '../protocol/schemas.ts';
import { WithBuffers, type Call, type Service } from '../platform/service.ts';
import type { Registration } from './uri-manager.ts';

export function kernelService(dispatcher: Dispatcher): Service<typeof kernelContract> {
  const context = dispatcher.context(kernelContract);
  const registrations = new Map<string, Registration>();
  const publish = () => context.publish('userServices', { count: registrations.size });
  return {
    contract: kernelContract,
    handlers: {
      listServices: () => dispatcher.listServices(),
      registerService: ({ name, resources, listener }) => {
        if (registrations.size >= userServicesMax)
          throw new FaultError('overloaded', `A peer may register ${userServicesMax} services.`);
        const service = userService(name ?? dispatcher.uris.unusedName(), resources, listener);
        const registration = unwrap(dispatcher.register(service));
        registrations.set(registration.name, registration);
        publish();
        return { name: registration.name };
      },
      removeService: ({ name }) => {
        registrations.get(name)?.remove();
        registrations.delete(name);
        publish();
        return {};
      },
      requestAsUser: async ({ uri, verb, timeoutMs }, { buffers }) => {
        const answer = unwrap(await dispatcher.askAsUser(uri, verb, { buffers, timeoutMs }));
        return new WithBuffers(answer.body, answer.buffers);
      },
    },
    start: () => undefined,
  };
}

function userService(name: string, resources: PublicResources, listener: UserListener): Service {
  const routes = Object.entries(resources).flatMap(([resource, verbs]) =>
    verbs.map((verb) => ({ resource, verb, route: `${resource}/${verb}` as const })),
  );
  const operations = routes.map(
    ({ route }) => [route, operation(route, 'public', empty, empty)] as const,
  );
  const handlers = routes.map(
    ({ resource, verb, route }) =>
      [
        route,
        async (_: unknown, { from: peer, identity, path, buffers, timeoutMs }: Call) => {
          const request = { resource, verb, path, value: buffers[0], peer, identity, timeoutMs };
          return new WithBuffers({}, [await listener(request)]);
        },
      ] as const,
  );
  return {
    contract: contract({ name, operations: Object.fromEntries(operations), publishes: {} }),
    handlers: Object.fromEntries(handlers),
    start: () => undefined,
  };
}

export const clockService = (clock: Clock): Service<typeof clockContract> => ({
  contract: clockContract,
  handlers: { getTime: () => Math.floor(clock.wall() / clockStepMs) * clockStepMs },
  start: () => undefined,
});
