// An in-process broker whose outages a test controls.
import type { ClusterBroker } from '../cluster/server-cluster.ts';

type BrokerHandlers = Parameters<ClusterBroker['start']>[1];

export class MemoryBroker {
  readonly #servers = new Map<string, BrokerHandlers>();
  #isDown = false;

  /** A connection for one server. */
  connect(): ClusterBroker {
    let self = '';
    return {
      start: (server, on) => {
        self = server;
        this.#servers.set(server, on);
        if (this.#isDown) on.down('simulated outage');
        else on.up();
      },
      publish: (text, to) => {
        if (this.#isDown) return;
        const recipients = to === undefined ? [...this.#servers.values()] : [this.#servers.get(to)];
        for (const on of recipients) setImmediate(() => on?.message(text));
      },
      close: () => void this.#servers.delete(self),
    };
  }

  goDown(): void {
    this.#isDown = true;
    for (const on of this.#servers.values()) on.down('simulated outage');
  }

  recover(): void {
    this.#isDown = false;
    for (const on of this.#servers.values()) on.up();
  }
}
