// The services that the page behind a port has registered. Forwards their requests to it, and
// removes them when it disconnects.
import type { Clock } from '../../platform/ports.ts';
import type { UserRequest } from '../../protocol/contracts/kernel.ts';
import { LullError } from '../sdk/errors.ts';
import type { ToPage } from '../sdk/remote/port-protocol.ts';
import type { HandlerReply, ServiceBackend } from '../sdk/services/service-backend.ts';

const delayedMax = 1_024;

export class PageServices {
  readonly #services = new Map<number, ReturnType<ServiceBackend['serve']>>();
  readonly #pending = new Map<number, (reply: HandlerReply) => void>();
  #nextId = 1;
  #delayed = 0;
  #isClosed = false;

  constructor(
    private readonly backend: ServiceBackend,
    private readonly clock: Clock,
    /**
     * Delays forwarded requests. Otherwise strangers could make the page exceed its limit of
     * messages with its replies.
     */
    private readonly throttle: () => Promise<void>,
    private readonly send: (message: ToPage) => void,
  ) {}

  /** Registers a service of the page, and returns its name. */
  async add(key: number, service: Parameters<ServiceBackend['serve']>[0]): Promise<string> {
    if (this.#isClosed) throw new LullError('aborted', 'The connection has ended.');
    if (this.#services.has(key))
      throw new LullError('conflict', 'A service with this key is already registered.');
    const registering = this.backend.serve(service, (request) => this.#forward(key, request));
    this.#services.set(key, registering);
    registering.catch(() => this.#services.delete(key));
    return (await registering).name;
  }

  async remove(key: number): Promise<void> {
    const registering = this.#services.get(key);
    this.#services.delete(key);
    const service = await registering?.catch(() => undefined);
    await service?.remove();
  }

  settle(id: number, reply: HandlerReply): void {
    this.#pending.get(id)?.(reply);
    this.#pending.delete(id);
  }

  close(): void {
    this.#isClosed = true;
    for (const key of this.#services.keys()) void this.remove(key);
    for (const id of this.#pending.keys())
      this.settle(id, { code: 'unreachable', message: 'The service ended before it replied.' });
  }

  async #forward(service: number, request: UserRequest): Promise<HandlerReply> {
    if (this.#delayed >= delayedMax)
      return { code: 'overloaded', message: 'The service gets too many requests.' };
    const id = this.#nextId++;
    const cancel = this.clock.after(request.timeoutMs, () => this.#pending.delete(id));
    const reply = new Promise<HandlerReply>((resolve) => this.#pending.set(id, resolve));
    this.#delayed++;
    await this.throttle();
    this.#delayed--;
    if (this.#pending.has(id)) this.send({ t: 'request', id, service, request });
    return reply.finally(cancel);
  }
}
