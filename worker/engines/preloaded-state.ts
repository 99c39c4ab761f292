// The part of a restore that can be done before the last increment arrives. It runs none of the
// programs' code.
import { SnapshotLoader } from '../machine/snapshot-codec.ts';
import { SpareInstance } from '../machine/spare-instance.ts';
import type { MachineProgram } from '../machine/thread-scheduler.ts';

export class PreloadedState {
  readonly loader = new SnapshotLoader();
  /** The spare instances, by process id. */
  spares = new Map<number, SpareInstance>();

  /** @throws Error if the state could not be restored either */
  load(chain: readonly Uint8Array[], programs: ReadonlyMap<string, MachineProgram>): void {
    const earlier = this.spares;
    this.spares = new Map();
    this.loader.load(chain);
    for (const { id, program, bytes } of this.loader.processes) {
      const { module, facts, isInert } = programs.get(program)!;
      // The instances of threads share an imported memory.
      if (!isInert || facts?.memory !== null) continue;
      const known = earlier.get(id);
      const spare = known?.fits(module, bytes) ? known : new SpareInstance(module);
      spare.reserve(bytes);
      this.spares.set(id, spare);
    }
  }
}
