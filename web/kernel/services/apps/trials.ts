// Short-lived instances of an app, for checks that must not touch the instance that serves calls.
import { Instance, type InstanceNeeds } from './instance.ts';
import type { KnownApp } from './known.ts';
import { StageLost, stopped } from './stage.ts';

export class Trials {
  readonly #running = new Set<Instance>();
  #aborts = 0;

  constructor(private readonly needs: InstanceNeeds) {}

  async run<T>(app: KnownApp, use: (trial: Instance) => Promise<T>): Promise<T> {
    const trial = new Instance(app, this.needs);
    this.#running.add(trial);
    try {
      return await use(trial);
    } finally {
      trial.kill();
      this.#running.delete(trial);
    }
  }

  abort(): void {
    for (const trial of this.#running) trial.kill();
    this.#aborts++;
  }

  /** Returns a function that throws if `abort` has been called in the meantime. */
  guard(): () => void {
    const aborts = this.#aborts;
    return () => {
      if (aborts !== this.#aborts) throw new StageLost(0, stopped);
    };
  }
}
