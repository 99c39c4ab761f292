// Short-lived instances of an app, for checks that must not touch the instance that serves calls.
import { AppInstance, type AppInstanceDeps } from './app-instance.ts';
import type { RegisteredApp } from '../registry/registered-app.ts';
import { SandboxStoppedError } from './app-sandbox.ts';

export class ScratchInstances {
  readonly #running = new Set<AppInstance>();
  #aborts = 0;

  constructor(private readonly deps: AppInstanceDeps) {}

  async run<T>(app: RegisteredApp, use: (instance: AppInstance) => Promise<T>): Promise<T> {
    const instance = new AppInstance(app, this.deps);
    this.#running.add(instance);
    try {
      return await use(instance);
    } finally {
      instance.kill();
      this.#running.delete(instance);
    }
  }

  abort(): void {
    for (const instance of this.#running) instance.kill();
    this.#aborts++;
  }

  /** Returns a function that throws if `abort` has been called in the meantime. */
  guard(): () => void {
    const aborts = this.#aborts;
    return () => {
      if (aborts !== this.#aborts) throw new SandboxStoppedError(0);
    };
  }
}
