// An in-process broker whose outages a test controls.
import type { Broker } from '../other-servers.ts';

type On = Parameters<Broker['start']>[1];

export class MemoryBroker {
  readonly #servers = new Map<string, On>();
  #away = false;

  /** A connection for one server. */
  end(): Broker {
    let self = '';
    return {
      start: (server, on) => {
        self = server;
        this.#servers.set(server, on);
        if (this.#away) on.down('simulated outage');
        else on.up();
      },
      publish: (text, to) => {
        if (this.#away) return;
        const those = to === undefined ? [...this.#servers.values()] : [this.#servers.get(to)];
        for (const on of those) setImmediate(() => on?.message(text));
      },
      close: () => void this.#servers.delete(self),
    };
  }

  leave(): void {
    this.#away = true;
    for (const on of this.#servers.values()) on.down('simulated outage');
  }

  comeBack(): void {
    this.#away = false;
    for (const on of this.#servers.values()) on.up();
  }
}
