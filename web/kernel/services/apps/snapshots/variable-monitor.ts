// Warns the owner when a JavaScript app's calls change variables outside `state`, soon after the
// first change.
import type { Clock } from '../../../../platform/ports.ts';
import type { AppManifest, Variables } from '../../../../protocol/app-schemas.ts';
import type { AppInstance } from '../instance/app-instance.ts';

const intervalMsMin = 1_000;
/** After a check that did not finish: it may have crashed the sandbox. */
const retryMs = 60_000;
/** Checking takes at most a hundredth of the time. */
const restFactor = 99;

export class VariableMonitor {
  /** The first variable that was seen to change, and in which version of the app. */
  #changed: { readonly name: string; readonly version: number } | undefined;
  #checkedIndex = 0;
  #notBefore = 0;

  constructor(private readonly clock: Clock) {}

  /** `index`: the last entry that the instance has applied. */
  isDue({ app: { manifest } }: AppInstance, index: number): boolean {
    const isKnown = this.#changed?.version === (manifest.version ?? 1);
    return (
      manifest.runtime === 'js' &&
      !isKnown &&
      index !== this.#checkedIndex &&
      this.clock.now() >= this.#notBefore
    );
  }

  async check(instance: AppInstance, index: number): Promise<void> {
    const startedAt = this.clock.now();
    [this.#checkedIndex, this.#notBefore] = [index, startedAt + retryMs];
    this.record(instance.app.manifest, await instance.variables());
    const now = this.clock.now();
    this.#notBefore = now + Math.max(intervalMsMin, restFactor * (now - startedAt));
  }

  record({ version = 1 }: AppManifest, variables: Variables): void {
    if (variables.kind === 'changed') this.#changed = { name: variables.name, version };
  }

  /** '' if there is none. It stays for one upgrade, which may have come before the owner saw it. */
  warning(version = 1): string {
    const changed = this.#changed;
    if (changed?.version === version)
      return `Calls change ${changed.name}, which is not part of \`state\`: \`configure\`, an upgrade or a long log resets it. Move it into \`state\`, unless it is only a cache.`;
    return changed?.version === version - 1
      ? `The last upgrade did not carry over ${changed.name}, which was not part of \`state\`.`
      : '';
  }
}
