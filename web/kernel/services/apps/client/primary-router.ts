// Routes a request to an app's primary, following redirects and retrying until it succeeds.
import type { PeerId } from '../../../../lib/ids.ts';
import { FaultError, type Outcome } from '../../../../lib/outcome.ts';
import { mayStopCalls, type AppId } from '../../../../protocol/app-schemas.ts';
import type { Answer } from '../../../../protocol/transport/message.ts';
import type { Scope } from '../../../../platform/runtime/scope.ts';
import { appMembersOf } from '../registry/registered-app.ts';
import { type AppRegistry } from '../registry/app-registry.ts';

const retryMs = 150;
const timeoutMsDefault = 30_000;
/** Gives up sooner while no majority is reachable. */
const noMajorityTimeoutMs = 10_000;

export const interruptedMessage =
  'The request was interrupted, because this tab was rejoining the network.';

export interface PrimaryRedirect {
  readonly primary: PeerId | null;
  readonly why: string;
}

export class PrimaryRouter {
  readonly #waiters = new Map<() => void, AppId>();

  constructor(
    private readonly scope: Scope,
    private readonly registry: AppRegistry,
  ) {}

  /** Called when a primary may have changed or a peer has left. */
  notifyChanged(): void {
    for (const check of [...this.#waiters.keys()]) check();
  }

  /** The apps with requests in flight. */
  get awaited(): ReadonlySet<AppId> {
    return new Set(this.#waiters.values());
  }

  /**
   * Returns the first reply that `isDone`.
   * @throws FaultError 'refused' with the primary's message, 'unreachable' with the cause, or
   * 'not-found'
   */
  async request<T extends PrimaryRedirect>(
    id: AppId,
    send: (peer: PeerId) => Promise<Outcome<Answer<T>>>,
    isDone: (reply: T) => boolean,
    timeoutMs = timeoutMsDefault,
  ): Promise<Answer<T>> {
    const { scope, registry } = this;
    const beganAt = scope.now();
    let reason = 'The keepers of this app did not respond in time.';
    let hint: PeerId | null = null;
    for (let tries = 0; ; tries++) {
      if (scope.isClosed) throw new FaultError('unreachable', interruptedMessage);
      const app = registry.requireLive(id);
      if (
        scope.now() - beganAt >=
        (registry.lacksMajority(app) ? noMajorityTimeoutMs : timeoutMs)
      ) {
        const problem = registry.errorOf(app);
        throw new FaultError('unreachable', mayStopCalls(problem) ? problem : reason);
      }
      const hasMoved = () => registry.get(id)?.standing?.primary !== app.standing?.primary;
      const members = appMembersOf(app).filter((member) => registry.isAlive(member));
      const peer: PeerId | undefined = hint ?? members[tries % members.length];
      const wasHinted = hint !== null;
      hint = null;
      const reply: Outcome<Answer<T>> | undefined =
        peer &&
        (await this.#waitUnless(id, send(peer), () => hasMoved() || !registry.isAlive(peer)));
      if (reply?.ok === false && reply.fault.code === 'refused')
        throw new FaultError('refused', reply.fault.message);
      if (reply?.ok) {
        const body: T = reply.value.body;
        if (isDone(body)) {
          if (peer !== registry.get(id)?.standing?.primary) void registry.pull(id, peer!);
          return reply.value;
        }
        if (mayStopCalls(body.why)) reason = body.why;
        if (body.primary !== null && registry.isAlive(body.primary)) hint = body.primary;
      }
      // Pausing breaks a redirect loop between two members with stale views.
      if (hint === null || wasHinted) await this.#waitUnless(id, scope.sleep(retryMs), hasMoved);
      if (hasMoved()) [tries, hint] = [-1, null];
    }
  }

  /** Resolves to undefined as soon as `isObsolete` returns true. */
  #waitUnless<T>(id: AppId, work: Promise<T>, isObsolete: () => boolean): Promise<T | undefined> {
    return new Promise((resolve) => {
      const end = (value?: T) => {
        this.#waiters.delete(check);
        resolve(value);
      };
      const check = () => isObsolete() && end();
      this.#waiters.set(check, id);
      void work.then(end);
      check();
    });
  }
}
