// Wires the user's display name to the Settings page, and to the kernel, which announces it.
import { createNameStore, onNameChange } from '../adapters/profile/name-store.ts';
import type { NameSource } from '../dashboard/shell/deps.ts';
import { unwrap } from '../kernel/lib/outcome.ts';
import { namesClient } from '../kernel/clients/names.ts';
import type { Bus } from '../kernel/service.ts';

export interface NameSettings extends NameSource {
  /** Announces the name through this kernel from now on. */
  serve(bus: Bus): void;
}

export function nameSettings(): NameSettings {
  const store = createNameStore();
  let bus: Bus | undefined;
  const announce = () => {
    const own = store.own();
    if (own !== null && bus) void namesClient.setOwnName(bus, own);
  };
  onNameChange(announce);
  return {
    own: () => store.own()?.name ?? '',
    choose(text) {
      unwrap(store.choose(text, Date.now()));
      announce();
    },
    serve(next) {
      bus = next;
      announce();
    },
  };
}
