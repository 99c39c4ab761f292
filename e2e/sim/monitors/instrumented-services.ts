// Wraps the kernel's services to report their requests, responses and publications to the checkers,
// unchanged. Planted bugs sit below this layer.
import type { IdentityId, PeerId, RecordId, StoreId } from '../../../web/lib/ids.ts';
import { blocksContract } from '../../../web/protocol/contracts/blocks.ts';
import type { ledgerContract } from '../../../web/protocol/contracts/ledger.ts';
import { membershipContract } from '../../../web/protocol/contracts/membership.ts';
import { queueContract } from '../../../web/protocol/contracts/queue.ts';
import {
  serviceCatalogue,
  type AnyServiceFactory,
  type ServiceCatalogue,
} from '../../../web/kernel/service-catalogue.ts';
import type {
  Call,
  Service,
  ServiceContext,
  ServiceFactory,
} from '../../../web/platform/service.ts';
import type { Clock } from '../../../web/platform/ports.ts';
import type { CheckpointChecker } from './checkpoint-checker.ts';
import type { ForgeryChecker } from './forgery-checker.ts';
import type { LedgerDurabilityChecker } from './ledger-durability-checker.ts';
import type { QueueChecker, ObservedQueue, PeerStatus } from './queue-checker.ts';
import { instrumentScheduler } from './run-checker.ts';
import type { Operation } from '../../../web/protocol/contract.ts';
import type { Violations } from './violations.ts';

export interface Instrumentation {
  readonly violations: Violations;
  readonly queue: QueueChecker;
  readonly ledger: LedgerDurabilityChecker;
  readonly forgery: ForgeryChecker;
  readonly checkpoints: CheckpointChecker;
  readonly store: StoreId;
  readonly clock: Clock;
  readonly alive: () => boolean;
  /** Called with the tab's address as soon as it has one. */
  readonly onAddress: (peer: PeerId) => void;
  /** The store that the peer leads. */
  readonly storeOf: (peer: PeerId) => StoreId | undefined;
  /** Wraps a service with a planted bug. */
  readonly plant?: (name: string, factory: AnyServiceFactory) => AnyServiceFactory;
}

export function instrumentedServices(instrumentation: Instrumentation): ServiceCatalogue {
  return new Map(
    [...serviceCatalogue].map(([name, factory]) => {
      const planted = instrumentation.plant?.(name, factory) ?? factory;
      if (name === 'queue') return [name, instrumentQueue(planted, instrumentation)];
      if (name === 'scheduler')
        return [name, instrumentScheduler(planted, instrumentation.violations)];
      if (name === 'blocks') return [name, instrumentBlocks(planted, instrumentation)];
      return [name, name === 'ledger' ? instrumentLedger(planted, instrumentation) : planted];
    }),
  );
}

type Queue = typeof queueContract;

function instrumentQueue(
  factory: ServiceFactory<Queue>,
  {
    queue: checker,
    forgery,
    checkpoints,
    store,
    clock,
    alive,
    onAddress,
    storeOf,
  }: Instrumentation,
): ServiceFactory<Queue> {
  return (context): Service<Queue> => {
    onAddress(context.self.peer);
    const statuses = new Map<PeerId, 'alive' | 'suspect'>();
    const seen = new Set<PeerId>();
    const publish: typeof context.publish = (publication, body) => {
      if ('forgeries' in body)
        forgery.reported(
          context.self.peer,
          body.forgeries.filter(({ what }) => what === 'slice').map(({ identity }) => identity),
          'part',
        );
      context.publish(publication, body);
    };
    // A holder drops a record well before its disk sees the deletion.
    const { storage } = context.platform;
    const write = storage.write.bind(storage);
    storage.write = (ops, options) => {
      if (options?.transient === true || options?.deferrable === true) checker.deleting(store, ops);
      return write(ops, options);
    };
    const service = factory({
      ...context,
      publish,
      ask: instrumentAsk(context, checker, forgery, storeOf),
    });
    const { handlers } = service;
    const self: ObservedQueue = {
      peer: context.self.peer,
      store,
      clock,
      startedAt: clock.now(),
      alive,
      claims: () => (handlers.listClaims({}, localCall(context.self)) as { claims: [] }).claims,
    };
    checker.add(self);
    return {
      ...service,
      start: () => {
        context.watch(membershipContract, 'view', ({ members }) => {
          statuses.clear();
          for (const { peer, status } of members) {
            statuses.set(peer, status);
            seen.add(peer);
          }
        });
        return service.start();
      },
      handlers: {
        ...handlers,

        appendParts: async (request, call) => {
          const response = await handlers.appendParts(request, call);
          if ('lineage' in response)
            checker.appended(response.lineage, response.acknowledged, request.ranges);
          return response;
        },
        deleteRecord: async (request, call) => {
          // Sample the owner just before the holder checks it: the holder may have dropped the
          // record since the request arrived, on learning that it is decided.
          let owner: ReturnType<QueueChecker['ownerAt']>;
          queueMicrotask(() => void (owner = checker.ownerAt(self, request.record)));
          const response = await handlers.deleteRecord(request, call);
          checker.endedBy(self, request.record, call.from, request.fence, owner);
          return response;
        },

        recordCheckpoint: async (request, call) => {
          const response = await handlers.recordCheckpoint(request, call);
          if ('kept' in response && response.kept) checkpoints.acknowledged(request);
          return response;
        },
        acquireLock: async (request, call) => {
          const sinceMs = clock.now();
          // The holder decides now, or after reading its store on a restart, and responds after
          // its write. Membership updates in between count too.
          const views = [new Map(statuses), statuses];
          const statusOf = (peer: PeerId): PeerStatus => {
            if (!seen.has(peer)) return 'unknown';
            return views.every((view) => view.get(peer) === 'alive') ? 'alive' : 'suspected';
          };
          let response;
          try {
            response = await handlers.acquireLock(request, call);
          } catch (error) {
            checker.grantFailed(self, request.record);
            throw error;
          }
          if ('granted' in response && response.granted)
            checker.granted(self, request.record, call.from, response.fence, sinceMs, statusOf);
          return response;
        },
        renewLocks: async (request, call) => {
          const sinceMs = clock.now();
          const response = await handlers.renewLocks(request, call);
          if ('renewed' in response) {
            for (const { record, fence } of request.locks)
              if (response.renewed.includes(record)) checker.renewed(self, record, fence, sinceMs);
          }
          return response;
        },
        releaseLocks: (request, call) => {
          for (const { record, fence } of request.locks)
            checker.released(self, record, call.from, fence);
          return handlers.releaseLocks(request, call);
        },

        claim: async (request, call) => {
          const response = await handlers.claim(request, call);
          if ('claim' in response && response.claim !== null) {
            checker.claimed(self, response.claim);
            forgery.owned(self.peer, response.claim.record);
          }
          return response;
        },
      },
    };
  };
}

/** Records each lock request in the history of that record at that holder. */
function instrumentAsk(
  context: ServiceContext<Queue>,
  checker: QueueChecker,
  forgery: ForgeryChecker,
  storeOf: Instrumentation['storeOf'],
): ServiceContext<Queue>['ask'] {
  const by = context.self.peer;
  return async (operation, request, options) => {
    const store = storeOf(
      options?.peer === undefined || options.peer === 'self' ? by : (options.peer as PeerId),
    );
    if (store === undefined) return context.ask(operation, request, options);
    const cast = <R>(value: unknown) => value as R;
    switch (operation as Operation) {
      case queueContract.acquireLock: {
        const { record } = cast<{ record: RecordId }>(request);
        const asked = checker.invoked(store, record, { kind: 'lock', by, fence: null });
        const reply = await context.ask(operation, request, options);
        const body = reply.ok
          ? cast<{ granted: boolean; fence: number; why?: string }>(reply.value.body)
          : undefined;
        if (body?.granted === true)
          forgery.granted(by, options?.peer as PeerId | undefined, record);
        if (body?.granted === true)
          checker.completed(asked, { kind: 'lock', by, fence: body.fence });
        // 'decided' is not a refusal: the lock may have been granted during the write, without a
        // response saying so.
        else if (
          (body?.granted === false && body.why !== 'decided') ||
          (!reply.ok && reply.fault.code === 'overloaded')
        )
          checker.refused(store, record, asked);
        return reply;
      }
      case queueContract.renewLocks: {
        const { locks } = cast<{ locks: readonly FencedRecord[] }>(request);
        const asked = locks.map(({ record, fence }) => ({
          record,
          fence,
          asked: checker.invoked(store, record, { kind: 'renewed', by, fence }),
        }));
        const reply = await context.ask(operation, request, options);
        const renewed = reply.ok
          ? cast<{ renewed: readonly RecordId[] }>(reply.value.body).renewed
          : [];
        for (const { record, fence, asked: one } of asked) {
          if (renewed.includes(record)) checker.completed(one, { kind: 'renewed', by, fence });
          else checker.refused(store, record, one);
        }
        return reply;
      }
      case queueContract.releaseLocks: {
        const { locks } = cast<{ locks: readonly FencedRecord[] }>(request);
        const asked = locks.map(({ record, fence }) =>
          checker.invoked(store, record, { kind: 'released', by, fence }),
        );
        const reply = await context.ask(operation, request, options);
        if (reply.ok) for (const one of asked) checker.completed(one, one.op);
        return reply;
      }
      case queueContract.deleteRecord: {
        const { record, fence } = cast<FencedRecord>(request);
        const asked = checker.invoked(store, record, { kind: 'end', by, fence, answer: null });
        const reply = await context.ask(operation, request, options);
        if (reply.ok) checker.completed(asked, { kind: 'end', by, fence, answer: 'ended' });
        else if (reply.fault.code === 'conflict')
          checker.completed(asked, { kind: 'end', by, fence, answer: 'conflict' });
        return reply;
      }
      default:
        return context.ask(operation, request, options);
    }
  };
}

interface FencedRecord {
  readonly record: RecordId;
  readonly fence: number;
}

/** Reports each slice read from a peer, and each accused forger. */
function instrumentBlocks(
  factory: ServiceFactory<typeof blocksContract>,
  { forgery }: Instrumentation,
): ServiceFactory<typeof blocksContract> {
  return (context) => {
    const by = context.self.peer;
    const ask: typeof context.ask = async (operation, request, options) => {
      const reply = await context.ask(operation, request, options);
      if (operation === blocksContract.fetchSlice && reply.ok)
        forgery.received(by, options?.peer, (request as { hash: string }).hash);
      return reply;
    };
    const publish: typeof context.publish = (publication, body) => {
      const { forgers } = body as { forgers?: readonly { identity: IdentityId }[] };
      if (forgers !== undefined)
        forgery.reported(
          by,
          forgers.map(({ identity }) => identity),
          'object',
        );
      context.publish(publication, body);
    };
    return factory({ ...context, ask, publish });
  };
}

function instrumentLedger(
  factory: ServiceFactory<typeof ledgerContract>,
  { ledger: checker, store }: Instrumentation,
): ServiceFactory<typeof ledgerContract> {
  return (context): Service<typeof ledgerContract> => {
    const service = factory(context);
    const { handlers } = service;
    return {
      contract: service.contract,
      start: () => service.start(),
      handlers: {
        ...handlers,

        createEvent: async (request, call) => {
          const response = await handlers.createEvent(request, call);
          if ('event' in response)
            checker.acknowledged(store, response.event, response.acknowledged);
          return response;
        },
      },
    };
  };
}

const localCall = ({ peer, identity }: { peer: PeerId; identity: Call['identity'] }): Call => ({
  from: peer,
  identity,
  local: true,
  path: [],
  buffers: [],
  timeoutMs: 0,
  trace: '',
});
