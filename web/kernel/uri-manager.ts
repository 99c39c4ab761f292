// The registry of service names: it maps each name to a port, and each port to its listener.
import { failure, success, type Outcome } from '../lib/outcome.ts';
import type { Caller, SecurityManager } from './security-manager.ts';
import type { Message, Reply } from '../protocol/transport/message.ts';
import { serviceNamePattern } from '../protocol/transport/uri.ts';
import { servicesMax } from '../protocol/limits.ts';

/** Receives the messages of one port. Never rejects. */
export type PortListener = (
  message: Message,
  from: Caller,
  path: readonly string[],
) => Promise<Reply>;

export interface Registration {
  readonly name: string;
  readonly port: number;
  remove(): void;
}

export class UriManager {
  readonly #portOfName = new Map<string, number>();
  readonly #listenerOfPort = new Map<number, PortListener>();
  #nextPort = 1;

  constructor(private readonly security: SecurityManager) {}

  /**
   * Registers a listener under `preferred`, or under a generated name. Faults: 'refused',
   * 'conflict', 'overloaded'.
   */
  register(
    by: Caller,
    preferred: string | undefined,
    listener: PortListener,
  ): Outcome<Registration> {
    if (this.#portOfName.size >= servicesMax)
      return failure('overloaded', `This tab already runs ${servicesMax} services.`);
    const approval = this.security.approveRegistration(by, preferred);
    if (!approval.ok) return approval;
    const name = preferred ?? this.unusedName();
    const port = this.#nextPort++;
    if (!serviceNamePattern.test(name))
      return failure('malformed', `"${name.slice(0, 64)}" is not a valid service name.`);
    if (this.#portOfName.has(name)) return failure('conflict', `The name "${name}" is taken.`);
    this.#portOfName.set(name, port);
    this.#listenerOfPort.set(port, listener);
    return success({
      name,
      port,
      remove: () => {
        if (this.#portOfName.get(name) === port) this.#portOfName.delete(name);
        this.#listenerOfPort.delete(port);
      },
    });
  }

  /** Generates a name for the next registration. */
  unusedName(): string {
    while (this.#portOfName.has(`service-${this.#nextPort}`)) this.#nextPort++;
    return `service-${this.#nextPort}`;
  }

  resolve(name: string): PortListener | undefined {
    const port = this.#portOfName.get(name);
    return port === undefined ? undefined : this.#listenerOfPort.get(port);
  }

  names(): readonly string[] {
    return [...this.#portOfName.keys()];
  }
}
