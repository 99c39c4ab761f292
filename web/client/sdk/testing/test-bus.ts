// A stub bus with hand-written handlers, for replies that a real kernel would never give.
import { identityId, makePeerId } from '../../../lib/ids.ts';
import { failure, FaultError, success } from '../../../lib/outcome.ts';
import type { Bus } from '../../../platform/service.ts';
import { WithBuffers } from '../../../platform/service.ts';

export type TestBusHandlers = Record<string, (request: never) => unknown>;

export const testIdentity = identityId('1'.repeat(64));

/**
 * Handlers are keyed by `<service> <operation>`; any other request fails with 'not-found'. A
 * thrown error becomes a fault, 'unreachable' unless it has a code.
 */
export function testBus(handlers: TestBusHandlers): Bus {
  return {
    self: {
      peer: makePeerId(testIdentity, new Uint8Array(8)),
      identity: testIdentity,
      network: 'test',
      group: () => '0'.repeat(32) as never,
    },
    watch: () => () => undefined,
    tell: () => undefined,
    ask: async ({ service, name }, request) => {
      const handler = handlers[`${service} ${name}`];
      if (handler === undefined) return failure('not-found', 'Nothing answers that here.');
      try {
        const reply = await handler(request as never);
        return success(
          (reply instanceof WithBuffers
            ? { body: reply.body, buffers: reply.buffers }
            : { body: reply, buffers: [] }) as never,
        );
      } catch (error) {
        return failure(
          error instanceof FaultError ? error.code : 'unreachable',
          (error as Error).message,
        );
      }
    },
  };
}
