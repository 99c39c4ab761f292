// A bus that survives kernel restarts. Requests made during a restart wait for the next kernel, and
// requests that the old kernel left unanswered are sent again.
import type { Outcome } from '../../../lib/outcome.ts';
import type { Cancel } from '../../../platform/ports.ts';
import type { Bus } from '../../../platform/service.ts';

export interface KernelSource {
  /** The bus of the latest kernel, even if that has stopped. */
  last(): Bus;
  /** Waits for the next kernel if none is running. Returns a fault if none could be started. */
  running(): Promise<Outcome<Bus>>;
  onKernel(listener: (bus: Bus) => void): Cancel;
}

export function restartableBus(kernels: KernelSource): Bus {
  return {
    get self() {
      return kernels.last().self;
    },
    ask: async (operation, request, options) => {
      for (;;) {
        const bus = await kernels.running();
        if (!bus.ok) return bus;
        const reply = await bus.value.ask(operation, request, options);
        if (reply.ok) return reply;
        // A stopping kernel refuses requests, each service with its own fault. So a failure counts
        // only if the same kernel is still running.
        const now = await kernels.running();
        if (now.ok && now.value === bus.value) return reply;
      }
    },
    tell: (...args) => kernels.last().tell(...args),
    watch: (contract, publication, listener, options) => {
      let cancel: Cancel = () => undefined;
      const stop = kernels.onKernel((bus) => {
        cancel();
        cancel = bus.watch(contract, publication, listener, options);
      });
      return () => {
        stop();
        cancel();
      };
    },
  };
}
