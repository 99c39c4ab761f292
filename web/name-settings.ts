// Wires the user's display name to the Settings page, and to the kernel, which announces it.
import { nameShelf, onNameChange } from './adapters/name-shelf.ts';
import type { NameSource } from './dashboard/settings/name-card.tsx';
import { unwrap } from './kernel/lib/outcome.ts';
import { namesContract } from './kernel/protocol/contracts/names.ts';
import type { Bus } from './kernel/service.ts';

export interface NameSettings extends NameSource {
  /** Announces the name through this kernel from now on. */
  serve(bus: Bus): void;
}

export function nameSettings(): NameSettings {
  const shelf = nameShelf();
  let bus: Bus | undefined;
  const tell = () => {
    const own = shelf.own();
    if (own !== null) void bus?.ask(namesContract, 'own', 'replace', own);
  };
  onNameChange(tell);
  return {
    own: () => shelf.own()?.name ?? '',
    choose(text) {
      unwrap(shelf.choose(text, Date.now()));
      tell();
    },
    serve(next) {
      bus = next;
      tell();
    },
  };
}
