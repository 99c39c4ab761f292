// Wires the user's display name to the Settings page, and to the kernel, which announces it.
import { createNameStore, onNameChange } from '../adapters/profile/name-store.ts';
import type { NameSource } from '../dashboard/shell/deps.ts';
import type { SavedNetwork } from '../lib/identity/invite-link.ts';
import { unwrap } from '../lib/outcome.ts';
import { namesContract } from '../protocol/contracts/names.ts';
import type { Bus } from '../platform/service.ts';

export interface NameSettings extends NameSource {
  /** Announces the name through this kernel from now on. */
  serve(bus: Bus): void;
}

/** `saved` are the profile's private networks. */
export function nameSettings(current: string, saved: readonly SavedNetwork[]): NameSettings {
  const store = createNameStore();
  // A name without a network may have been given in any of the private ones.
  store.migrate(saved.every(({ network }) => network === current) ? current : undefined);
  let bus: Bus | undefined;
  const announce = () => {
    const own = store.own(current);
    if (own !== null && bus) void bus.ask(namesContract.setOwnName, own);
  };
  onNameChange(current, announce);
  return {
    own: (network = current) => store.own(network)?.name ?? '',
    choose(text, network = current) {
      unwrap(store.choose(network, text, Date.now()));
      announce();
    },
    serve(next) {
      bus = next;
      announce();
    },
  };
}
