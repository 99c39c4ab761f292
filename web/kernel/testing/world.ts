// The simulated world of all tests and simulations with full kernels: a clock, a network, a
// directory, and the way to open a tab on them.
import { startKernel, type Kernel } from '../kernel.ts';
import { success, type Outcome } from '../../lib/outcome.ts';
import type { Machine, MachineListener, Transport } from '../../platform/ports.ts';
import { resourcesContract, type Limits } from '../../protocol/contracts/resources.ts';
import type { MemoryDirectory } from './memory-directory.ts';
import type { MemoryNetwork } from './memory-transport.ts';
import { testPlatform, type TestPlatformOptions } from './test-kernel.ts';
import type { VirtualClock } from './virtual-clock.ts';

export interface OpenTabOptions extends Omit<TestPlatformOptions, 'transport' | 'machine'> {
  readonly boot: Parameters<typeof startKernel>[1];
  readonly browser?: string | undefined;
  readonly cores: number;
  readonly memoryMiB?: number;
  readonly scout?: Machine['scout'] | undefined;
  readonly wrapTransport?: ((plain: Transport) => Transport) | undefined;
}

export interface OpenTab {
  readonly kernel: Kernel;
  /** The user presses a key. */
  readonly input: () => void;
}

export abstract class World {
  abstract readonly clock: VirtualClock;
  abstract readonly network: MemoryNetwork;
  abstract readonly directory: MemoryDirectory;

  /** Starts a kernel. Does not advance the clock. */
  protected async openTab(options: OpenTabOptions): Promise<Outcome<OpenTab>> {
    const {
      boot,
      browser,
      cores,
      memoryMiB = null,
      scout,
      wrapTransport = (plain) => plain,
      ...ports
    } = options;
    let user: MachineListener | undefined;
    const watch = (listener: MachineListener) => {
      user = listener;
      return () => (user = undefined);
    };
    const { platform } = testPlatform({
      transport: wrapTransport(this.network.transport()),
      directory: this.directory.directory(),
      machine: {
        cores,
        memoryMiB,
        visible: () => true,
        watch,
        ...(scout && { scout }),
        ...(browser && { browser }),
      },
      ...ports,
    });
    const started = await startKernel(platform, boot);
    return started.ok ? success({ kernel: started.value, input: () => user?.input() }) : started;
  }

  /** A tab's links go silent and its socket closes, as when its process dies. */
  protected disconnect({ self }: Kernel): void {
    this.network.crash(self.peer);
    this.directory.crash(self.peer);
  }
}

/** Sets a donor's limits, and then its consent. */
export async function configureDonor(
  { bus }: Kernel,
  limits: Partial<Limits>,
  donating = true,
): Promise<Outcome<unknown>> {
  const limited = await bus.ask(resourcesContract.setLimits, limits);
  const consented = await bus.ask(resourcesContract.setConsent, { donating });
  return limited.ok ? consented : limited;
}
