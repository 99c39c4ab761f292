// Keeps the sandboxes of a tab's apps within the donor's memory limit, and has the executor's jobs
// make room for them.
import { executorContract } from '../../../../protocol/contracts/executor.ts';
import type { Bus } from '../../../../platform/service.ts';

interface Tenant {
  /** Must call `release`. */
  kill(message: string): void;
}

export class AppMemory {
  readonly #sizesMiB = new Map<Tenant, number>();
  #limitMiB = Infinity;

  constructor(private readonly bus: Bus) {}

  limit(limitMiB: number): void {
    this.#limitMiB = limitMiB;
    for (const [tenant] of [...this.#sizesMiB].toSorted(([, a], [, b]) => b - a))
      this.#killIfOver(tenant);
  }

  /** Resolves when the tenant may take this much, or has been killed because it does not fit. */
  async reserve(tenant: Tenant, sizeMiB: number): Promise<void> {
    this.#sizesMiB.set(tenant, sizeMiB);
    this.#killIfOver(tenant);
    await this.#announce();
  }

  release(tenant: Tenant): void {
    if (this.#sizesMiB.delete(tenant)) void this.#announce();
  }

  get #totalMiB(): number {
    return [...this.#sizesMiB.values()].reduce((sum, sizeMiB) => sum + sizeMiB, 0);
  }

  #killIfOver(tenant: Tenant): void {
    const excessMiB = this.#totalMiB - this.#limitMiB;
    if (excessMiB <= 0) return;
    const sizeMiB = this.#sizesMiB.get(tenant)!;
    tenant.kill(
      `The app needs ${sizeMiB} MiB of memory, and its donor can spare ${Math.max(0, sizeMiB - excessMiB)} MiB.`,
    );
  }

  /** This fails only where no executor runs, and then there are no jobs to share with. */
  #announce(): Promise<unknown> {
    return this.bus.ask(executorContract.reserveMemory, { appsMiB: this.#totalMiB });
  }
}
