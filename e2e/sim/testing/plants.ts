// Bugs injected from outside the kernel, to prove that the checkers catch them. Each changes one
// service or port of every tab, as a programming mistake would.
import { success } from '../../../web/lib/outcome.ts';
import type { Storage } from '../../../web/platform/ports.ts';
import { executorContract } from '../../../web/protocol/contracts/executor.ts';
import { queueContract } from '../../../web/protocol/contracts/queue.ts';
import type { AnyServiceFactory } from '../../../web/kernel/service-catalogue.ts';
import type { Call, Service, ServiceContext } from '../../../web/platform/service.ts';
import { ledgerContract } from '../../../web/protocol/contracts/ledger.ts';
import { blocksContract } from '../../../web/protocol/contracts/blocks.ts';
import type { Operation } from '../../../web/protocol/contract.ts';
import type { PlantedBug } from '../world/world.ts';

type Handler = (request: never, call: Call) => unknown;
// oxlint-disable-next-line typescript/no-explicit-any -- stands for the requests and responses of every contract
type Any = any;

/** Replaces the handler of an operation. `before` is the original. */
export function patchHandler(
  operation: Operation,
  replace: (
    before: (request: Any, call: Call) => Promise<Any>,
    tab: { storage: Storage; draw: { chance(share: number): boolean } },
  ) => (request: Any, call: Call) => unknown,
): PlantedBug {
  return {
    service: (service, factory, tab): AnyServiceFactory => {
      if (service !== operation.service) return factory;
      return (context) => {
        const original = factory(context) as Service;
        const handlers: Record<string, Handler> = original.handlers;
        const before = handlers[operation.name]!;
        const planted = replace(async (request, call) => before(request as never, call), tab);
        return {
          contract: original.contract,
          start: () => original.start(),
          handlers: { ...handlers, [operation.name]: planted },
        } as unknown as Service;
      };
    },
  };
}

/** Intercepts the outgoing requests of the service `name`. */
export function patchRequests(
  name: string,
  change: (
    ask: (...args: Any[]) => Promise<Any>,
    context: ServiceContext<Any>,
  ) => (...args: Any[]) => Promise<Any>,
): PlantedBug {
  return {
    service: (service, factory): AnyServiceFactory =>
      service !== name
        ? factory
        : (context) =>
            factory({
              ...context,
              ask: change(
                context.ask as (...args: Any[]) => Promise<Any>,
                context,
              ) as typeof context.ask,
            }),
  };
}

/** Drops the publications of the service `name` that `passes` rejects. */
function filterPublications(
  name: string,
  passes: (publication: string, body: Any) => boolean,
): PlantedBug {
  return {
    service: (service, factory): AnyServiceFactory =>
      service !== name
        ? factory
        : (context) =>
            factory({
              ...context,
              publish: (publication: string, body: Any) => {
                if (passes(publication, body))
                  (context.publish as (...args: Any[]) => void)(publication, body);
              },
            } as typeof context),
  };
}

/** Intercepts the store's writes. */
const patchWrites = (change: (write: Storage['write']) => Storage['write']): PlantedBug => ({
  storage: (storage) => {
    const planted = change((ops) => storage.write(ops));
    return {
      store: storage.store,
      durable: storage.durable,
      get: (table, key) => storage.get(table, key),
      entries: (table, prefix) => storage.entries(table, prefix),
      keys: (table, prefix) => storage.keys(table, prefix),
      estimate: () => storage.estimate(),
      close: () => storage.close(),
      write: planted,
    };
  },
});

/** By job and first item. Shared by all runs, which is safe because job ids are unique. */
const everAppended = new Set<string>();

/** The checkpoint objects of all runs. */
const everSaved = new Set<string>();

export const plantedBugs: Readonly<Record<string, PlantedBug>> = {
  'a lock is answered before it is durable': patchWrites((write) => (ops) => {
    if (!ops.every(({ table }) => table === 'locks')) return write(ops);
    void write(ops);
    return Promise.resolve(success(undefined));
  }),
  'a lock is not kept': patchWrites(
    (write) => (ops) =>
      ops.every((op) => op.table === 'locks' && !('delete' in op))
        ? Promise.resolve(success(undefined))
        : write(ops),
  ),
  'a holder forgets to delete locks': patchWrites(
    (write) => (ops) => write(ops.filter((op) => op.table !== 'locks' || !('delete' in op))),
  ),
  'events are acknowledged and not kept': patchWrites(
    (write) => (ops) => write(ops.filter((op) => op.table !== 'events')),
  ),
  'a majority less one is enough': patchRequests('queue', (ask, { self }) => {
    const own = new Map<string, number>();
    return async (operation, request, options) => {
      const reply = await ask(operation, request, options);
      const id = operation === queueContract.acquireLock ? String(request.record) : undefined;
      if (id === undefined || !reply.ok) return reply;
      if (reply.value.body.granted) own.set(id, 1);
      else if (own.delete(id) && reply.value.body.owner !== self.peer) {
        // Treat one refusal as a grant.
        return success({
          body: { granted: true, fence: 1, leaseMs: 10_000, slice: new Uint8Array(0) },
          buffers: [],
        });
      }
      return reply;
    };
  }),
  'a live lease is given away': patchHandler(queueContract.acquireLock, (before) => {
    const numbers = new Map<string, number>();
    return async (request, call) => {
      const response = await before(request, call);
      const { record } = request;
      if (response.granted) numbers.set(record, response.fence);
      const fence = numbers.get(record);
      if (response.granted || response.why !== 'leased' || fence === undefined) return response;
      numbers.set(record, fence + 1);
      return { granted: true, fence: fence + 1, leaseMs: 10_000, slice: new Uint8Array(0) };
    };
  }),
  'a fencing number is given twice': patchHandler(
    queueContract.acquireLock,
    (before) => async (request, call) => {
      const response = await before(request, call);
      return response.granted && response.fence > 1
        ? { ...response, fence: response.fence - 1 }
        : response;
    },
  ),
  'a superseded owner may renew': patchHandler(
    queueContract.renewLocks,
    (before) => async (request, call) => {
      await before(request, call);
      return { renewed: request.locks.map(({ record }: { record: string }) => record) };
    },
  ),
  'a superseded owner may release': patchHandler(
    queueContract.releaseLocks,
    (before, { storage }) =>
      async (request, call) => {
        for (const { record } of request.locks) {
          const lock = await storage.get('locks', record);
          const stored = lock.ok
            ? (lock.value as { fence: number; owner: Call['from'] | null } | undefined)
            : undefined;
          if (stored !== undefined && stored.owner !== null)
            await before(
              { locks: [{ record, fence: stored.fence }] },
              { ...call, from: stored.owner },
            );
        }
        return {};
      },
  ),
  'a superseded owner may end': patchHandler(
    queueContract.deleteRecord,
    (before, { storage }) =>
      async (request, call) => {
        const lock = await storage.get('locks', request.record);
        const stored = lock.ok
          ? (lock.value as { fence: number; owner: Call['from'] | null } | undefined)
          : undefined;
        return stored === undefined || stored.owner === null
          ? before(request, call)
          : before(
              { record: request.record, fence: stored.fence },
              { ...call, from: stored.owner },
            );
      },
  ),
  'a run stops when it loses its lease': patchRequests('scheduler', (ask, context) => {
    context.watch(queueContract, 'lost', (lost) => void ask(executorContract.stopRuns, lost));
    return ask;
  }),
  'stewards append nothing again': patchRequests(
    'scheduler',
    (ask) => async (operation, request, options) => {
      if (operation !== queueContract.appendParts) return ask(operation, request, options);
      const items = request.ranges.map(([first]: [number, number]) => `${request.job} ${first}`);
      if (items.some((item: string) => everAppended.has(item)))
        return success({ body: { lineage: 'none', acknowledged: 0, holders: [] }, buffers: [] });
      const reply = await ask(operation, request, options);
      if (reply.ok) for (const item of items) everAppended.add(item);
      return reply;
    },
  ),
  'an append is acknowledged before it is kept': patchHandler(
    queueContract.announceParts,
    (before, { draw }) =>
      (request, call) =>
        draw.chance(0.5)
          ? { kept: request.functions.length, refused: 0, why: '' }
          : before(request, call),
  ),
  'what is decided first here wins': patchHandler(ledgerContract.listDecided, (before) => {
    const first = new Map<string, unknown>();
    return async (request, call) => {
      const response = await before(request, call);
      return {
        spans: response.spans.map(
          (span: { range: [number, number] }) =>
            first.get(`${request.job} ${span.range.join()}`) ??
            (first.set(`${request.job} ${span.range.join()}`, span), span),
        ),
      };
    };
  }),
  'acceptances are not passed on': patchHandler(
    ledgerContract.storeEvents,
    (before) => (request, call) => {
      const events = request.events.filter(
        ({ bytes }: { bytes: Uint8Array }) =>
          !new TextDecoder('latin1').decode(bytes).includes('accepted'),
      );
      return before({ ...request, events }, call);
    },
  ),
  'a slice is not compared with its hash': patchHandler(
    blocksContract.readSegment,
    (before, { draw }) =>
      async (request, call) => {
        const response = await before(request, call);
        const [bytes] = response.buffers as Uint8Array[];
        if (bytes === undefined || bytes.length < 30 || !draw.chance(0.05)) return response;
        bytes[bytes.length - 1]! ^= 1;
        return response;
      },
  ),
  'another segment is given for the one asked for': patchHandler(
    blocksContract.readSegment,
    (before) => (request, call) =>
      before({ ...request, segment: Math.max(0, request.segment - 1) }, call),
  ),
  'a handler throws on what it does not expect': patchHandler(
    queueContract.hintClaims,
    (before) => (request, call) => {
      if (request.released.length > 0) throw new TypeError('released is not a function');
      return before(request, call);
    },
  ),
  'a slice of an object is acknowledged before it is kept': patchHandler(
    blocksContract.storeSlice,
    (before, { draw }) =>
      (request, call) =>
        draw.chance(0.7) ? {} : before(request, call),
  ),
  'a checkpoint is acknowledged before it is kept': patchHandler(
    queueContract.storeCheckpoint,
    () => () => ({}),
  ),
  'an item goes on from what another one saved': patchHandler(
    queueContract.findCheckpoints,
    (before) => async (request, call) => {
      const { checkpoints, ends } = await before(request, call);
      return {
        ends,
        checkpoints: checkpoints.map((one: { object: string }) => {
          everSaved.add(one.object);
          return {
            ...one,
            object: [...everSaved].find((object) => object !== one.object) ?? one.object,
          };
        }),
      };
    },
  ),
  'of what has changed only the latest is named': patchRequests(
    'scheduler',
    (ask) => (operation, request, options) => {
      const { before: _, ...alone } = request;
      return ask(
        operation,
        operation === queueContract.recordCheckpoint ? alone : request,
        options,
      );
    },
  ),
  'a giver counts more time for itself than others do': patchRequests(
    'usage',
    (ask, { self }) =>
      async (operation, ...rest) => {
        const reply = await ask(operation, ...rest);
        if (operation === ledgerContract.listComputedParts && reply.ok)
          for (const part of reply.value.body.parts)
            if (part.by === self.identity) part.tookMs += 5;
        return reply;
      },
  ),
  'a receipt is counted twice': patchRequests('usage', (ask) => async (operation, ...rest) => {
    const reply = await ask(operation, ...rest);
    if (operation === ledgerContract.listDecided && reply.ok)
      reply.value.body.spans.push(...reply.value.body.spans.slice(-1));
    return reply;
  }),
  'who forges a slice of a part is not named': filterPublications(
    'queue',
    (publication) => publication !== 'forgeries',
  ),
  'who forges a slice of an object is not named': filterPublications(
    'blocks',
    (publication, body) => publication !== 'usage' || body.forgers.length === 0,
  ),
};

/**
 * Bugs that fewer than one seed in five exposes. `npm run sim -- --plants` covers them; the tests
 * do not.
 */
export const rarePlantedBugs: ReadonlySet<string> = new Set([
  'acceptances are not passed on',
  'who forges a slice of a part is not named',
  'who forges a slice of an object is not named',
  'stewards append nothing again',
  'a superseded owner may release',
  'a superseded owner may end',
]);
