import type { Port } from '../sdk/remote/port-calls.ts';

/** A port to a kernel that serves the API (web/client/embed/host.ts). */
export interface Channel {
  readonly port: Port;
  /** Stops the kernel. */
  close(): Promise<void>;
}

/** The receiving half of a port. */
export class PortEvents {
  readonly #listeners: {
    readonly type: string;
    readonly listener: (event: { readonly data?: unknown }) => void;
  }[] = [];

  readonly addEventListener: Port['addEventListener'] = (type, listener) =>
    void this.#listeners.push({ type, listener });

  emit(type: 'message' | 'close', data?: unknown): void {
    for (const entry of this.#listeners) if (entry.type === type) entry.listener({ data });
  }
}
