// Tracks apps that this store last saw under a release without on-disk logs. Only their snapshot
// remains, so a restart may continue from it. For any other app, a missing log means that its
// keepers are not back yet.
import type { ServiceContext } from '../../../../platform/service.ts';
import type { appsContract } from '../../../../protocol/contracts/apps.ts';
import { isAppMember, type RegisteredApp } from './registered-app.ts';

const markOf = ({ id, signed, standing }: RegisteredApp) =>
  [id, signed.history.number, standing?.term, standing?.index].join(' ');

export class LegacyApps {
  #marks: readonly unknown[] = [];

  constructor(private readonly context: ServiceContext<typeof appsContract>) {}

  /** On the first load, all stored apps come from an earlier release. */
  async load(stored: readonly RegisteredApp[]): Promise<void> {
    const { self, platform } = this.context;
    const key = `raft/${self.network}/legacy`;
    const found = await platform.storage.get('meta', key);
    if (!found.ok) return;
    this.#marks = Array.isArray(found.value) ? found.value : stored.map(markOf);
    if (found.value === undefined && platform.storage.durable && platform.profileRole !== 'second')
      await platform.storage.write([{ table: 'meta', key, value: this.#marks }]);
  }

  /** An owner that has never seen a snapshot cannot be sure that there is none. */
  includes(app: RegisteredApp): boolean {
    const state = app.standing?.state ?? app.signed.history.state;
    return (
      this.#marks.includes(markOf(app)) &&
      (state !== null || isAppMember(app, this.context.self.peer))
    );
  }
}
