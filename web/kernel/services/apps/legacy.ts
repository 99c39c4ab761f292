// Apps that this store last heard of under a release that kept no log on disk. Their snapshot is all that is left of them, so a restart may go
// on from it. For any other app, a missing log means that its keepers are not back yet.
import type { ServiceContext } from '../../service.ts';
import type { appsContract } from '../../protocol/contracts/apps.ts';
import { isMember, type KnownApp } from './known.ts';

const markOf = ({ id, signed, standing }: KnownApp) => [id, signed.history.number, standing?.term, standing?.index].join(' ');

export class LegacyApps {
  #marks: readonly unknown[] = [];

  constructor(private readonly context: ServiceContext<typeof appsContract>) {}

  /** The first time, all stored apps are of an earlier release. */
  async load(stored: readonly KnownApp[]): Promise<void> {
    const { self, platform } = this.context;
    const key = `raft/${self.network}/legacy`;
    const found = await platform.storage.get('meta', key);
    if (!found.ok) return;
    this.#marks = Array.isArray(found.value) ? found.value : stored.map(markOf);
    if (found.value === undefined && platform.storage.durable && platform.profileRole !== 'second')
      await platform.storage.write([{ table: 'meta', key, value: this.#marks }]);
  }

  /** An owner who has never heard of a snapshot cannot tell that there is none. */
  includes(app: KnownApp): boolean {
    const state = app.standing?.state ?? app.signed.history.state;
    return this.#marks.includes(markOf(app)) && (state !== null || isMember(app, this.context.self.peer));
  }
}
