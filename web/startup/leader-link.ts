// Makes the tabs of a browser one machine. Only the leader tab computes and stores, so the others
// send it the requests that concern the machine, and show what it publishes about that.
import { deferred } from '../client/sdk/lib/deferred.ts';
import { waitAtMost } from '../lib/async/wait-at-most.ts';
import { failure, type Outcome } from '../lib/outcome.ts';
import type { Cancel, Clock } from '../platform/ports.ts';
import type { Operation, Contract } from '../protocol/contract.ts';
import { abuseContract } from '../protocol/contracts/abuse.ts';
import { blocksContract } from '../protocol/contracts/blocks.ts';
import { executorContract } from '../protocol/contracts/executor.ts';
import { resourcesContract } from '../protocol/contracts/resources.ts';
import { schedulerContract } from '../protocol/contracts/scheduler.ts';
import type { Bus } from '../platform/service.ts';

const keyOf = ({ service, name }: Operation): string => `${service} ${name}`;

const forwarded = new Map<string, Operation>(
  [
    resourcesContract.setLimits,
    resourcesContract.pause,
    resourcesContract.forceJob,
    resourcesContract.setConsent,
    schedulerContract.listReceipts,
    abuseContract.reportJob,
  ].map((operation) => [keyOf(operation), operation]),
);

/** By `<service> <publication>`. */
const mirrored = new Map<string, Contract>([
  ['resources state', resourcesContract],
  ['executor running', executorContract],
  ['executor memory', executorContract],
  ['scheduler given', schedulerContract],
  ['blocks usage', blocksContract],
]);

const replyMsMax = 30_000;
/** Enough to take over from a suspended leader. */
const takeoverMsMax = 20_000;
const leaderIsGone = failure('unreachable', 'The first Lull tab of this browser has closed.');

interface Request {
  readonly kind: 'request';
  readonly id: string;
  readonly key: string;
  readonly body: unknown;
}

export type TabMessage =
  /** A tab has become the leader, or wants the leader's publications. */
  | { readonly kind: 'leading' | 'following' }
  | { readonly kind: 'publication'; readonly key: string; readonly body: unknown }
  | Request
  | { readonly kind: 'reply'; readonly id: string; readonly outcome: Outcome<unknown> };

/** Subset of BroadcastChannel. It must connect only tabs of one build, because nothing is parsed. */
export interface TabChannel {
  onmessage: ((event: MessageEvent<TabMessage>) => void) | null;
  postMessage(message: TabMessage): void;
}

const nameIn = (key: string) => key.slice(key.indexOf(' ') + 1);

/** The leader's side. `findJob` fetches a job that only the other tab may know yet. */
export function serveFollowers(
  channel: TabChannel,
  bus: Bus,
  findJob: (id: string) => Promise<unknown>,
): Cancel {
  let subscriptions: Cancel[] = [];
  const unsubscribe = () => subscriptions.forEach((cancel) => cancel());
  // A new subscription begins with the latest publication, which a new follower needs.
  const publishAll = () => {
    unsubscribe();
    subscriptions = [...mirrored].map(([key, contract]) =>
      bus.watch(contract, nameIn(key), (body) =>
        channel.postMessage({ kind: 'publication', key, body }),
      ),
    );
  };
  const answer = async ({ key, body }: Request): Promise<Outcome<unknown>> => {
    const operation = forwarded.get(key)!;
    const { job } = body as { readonly job?: string | null };
    if (operation === resourcesContract.forceJob && typeof job === 'string')
      try {
        await findJob(job);
      } catch {
        return failure('not-found', 'The first Lull tab of this browser cannot find the job.');
      }
    return bus.ask(operation, body, { timeoutMs: replyMsMax });
  };
  channel.onmessage = ({ data }) => {
    if (data.kind === 'following') publishAll();
    if (data.kind === 'request')
      void answer(data).then((outcome) =>
        channel.postMessage({ kind: 'reply', id: data.id, outcome }),
      );
  };
  channel.postMessage({ kind: 'leading' });
  return () => {
    channel.onmessage = null;
    unsubscribe();
  };
}

/** A follower's side. Until the leader has been heard from, the tab's own kernel stands in. */
export class LeaderLink {
  readonly #latest = new Map<string, unknown>();
  readonly #listeners = new Set<{ readonly key: string; notify(body: never): void }>();
  readonly #pending = new Map<string, (outcome: Outcome<unknown>) => void>();
  /** Resolves when the leader has been heard from, or this tab has taken its place. */
  readonly #settled = deferred<void>();
  #isClosed = false;
  #requests = 0;

  constructor(
    private readonly channel: TabChannel,
    private readonly clock: Clock,
  ) {
    channel.onmessage = ({ data }) => this.#receive(data);
    channel.postMessage({ kind: 'following' });
  }

  /** `bus`, with the requests that concern the machine going to the leader. */
  forwarding(bus: Bus): Bus {
    return {
      self: bus.self,
      tell: (...args) => bus.tell(...args),
      watch: (...args) => bus.watch(...args),
      ask: async (operation, body, options) => {
        const key = keyOf(operation);
        // This tab's own kernel cannot donate, so the user's choices wait for one that can.
        if (forwarded.get(key)?.service === resourcesContract.name) {
          await waitAtMost(this.clock, takeoverMsMax, this.#settled.promise);
          if (this.#isClosed) return leaderIsGone;
        }
        if (!forwarded.has(key) || this.#latest.size === 0)
          return bus.ask(operation, body, options);
        const id = `${bus.self.peer} ${this.#requests++}`;
        return this.#send({ kind: 'request', id, key, body }) as never;
      },
    };
  }

  /** `bus`, with the publications about the machine coming from the leader. */
  mirroring(bus: Bus): Bus {
    return {
      self: bus.self,
      tell: (...args) => bus.tell(...args),
      ask: (...args) => bus.ask(...args),
      watch: (contract, publication, notify, options) => {
        if (options?.peer !== undefined) return bus.watch(contract, publication, notify, options);
        const listener = { key: `${contract.name} ${publication}`, notify };
        this.#listeners.add(listener);
        const cancel = bus.watch(contract, publication, (own) => {
          if (!this.#latest.has(listener.key)) notify(own);
        });
        if (this.#latest.has(listener.key)) notify(this.#latest.get(listener.key) as never);
        return () => {
          this.#listeners.delete(listener);
          cancel();
        };
      },
    };
  }

  /** This tab leads now, so no reply will come. Callers then ask the new kernel. */
  close(): void {
    this.#isClosed = true;
    this.#settled.resolve();
    for (const settle of this.#pending.values()) settle(leaderIsGone);
  }

  #send(request: Request): Promise<Outcome<unknown>> {
    return new Promise((resolve) => {
      const settle = (outcome: Outcome<unknown>) => {
        this.#pending.delete(request.id);
        cancel();
        resolve(outcome);
      };
      const cancel = this.clock.after(replyMsMax, () =>
        settle(
          failure(
            'unreachable',
            'The first Lull tab of this browser does not respond. Close it, and this one takes over.',
          ),
        ),
      );
      this.#pending.set(request.id, settle);
      this.channel.postMessage(request);
    });
  }

  #receive(message: TabMessage): void {
    if (message.kind === 'leading') this.channel.postMessage({ kind: 'following' });
    if (message.kind === 'reply') this.#pending.get(message.id)?.(message.outcome);
    if (message.kind !== 'publication') return;
    this.#latest.set(message.key, message.body);
    this.#settled.resolve();
    for (const listener of this.#listeners)
      if (listener.key === message.key) listener.notify(message.body as never);
  }
}
