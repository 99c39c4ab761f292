// A Byzantine member that follows the protocol, but flips a bit in every slice of an object or part
// that it serves.
import type { AnyServiceFactory } from '../../../web/kernel/service-catalogue.ts';
import { WithBuffers, type Call, type Service } from '../../../web/platform/service.ts';
import type { ForgeryChecker } from '../monitors/forgery-checker.ts';

type UntypedHandlers = Record<string, (request: never, call: Call) => unknown>;

export function withForgedSlices(
  name: string,
  factory: AnyServiceFactory,
  checker: ForgeryChecker,
): AnyServiceFactory {
  if (name !== 'queue' && name !== 'blocks') return factory;
  return (context) => {
    const service = factory(context) as Service;
    const handlers = service.handlers as unknown as UntypedHandlers;
    const forged =
      name === 'queue'
        ? {
            acquireLock: async (request: never, call: Call) => {
              const response = (await handlers['acquireLock']!(request, call)) as {
                granted: boolean;
                slice?: Uint8Array;
              };
              if (!response.granted || call.local) return response;
              return { ...response, slice: flipBit(response.slice!) };
            },
          }
        : {
            fetchSlice: async (request: never, call: Call) => {
              const response = (await handlers['fetchSlice']!(
                request,
                call,
              )) as WithBuffers<unknown>;
              const [bytes, ...others] = response.buffers;
              if (call.local || bytes === undefined || bytes.length === 0) return response;
              checker.served(call.from, (request as { hash: string }).hash);
              return new WithBuffers(response.body, [flipBit(bytes), ...others]);
            },
          };
    return {
      ...service,
      start: () => service.start(),
      handlers: { ...handlers, ...forged },
    } as unknown as Service;
  };
}

function flipBit(bytes: Uint8Array): Uint8Array {
  const copy = bytes.slice();
  if (copy.length > 0) copy[copy.length >> 1]! ^= 4;
  return copy;
}
