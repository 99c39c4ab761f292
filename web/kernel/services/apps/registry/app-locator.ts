// Announces apps to the tracker, and finds the peers of other groups that know them.
import type { PeerId } from '../../../../lib/ids.ts';
import type { AppId } from '../../../../protocol/app-schemas.ts';
import { appsContract } from '../../../../protocol/contracts/apps.ts';
import {
  trackerContract,
  sampledGroupsMax,
  type GroupContacts,
} from '../../../../protocol/contracts/tracker.ts';
import type { Bus } from '../../../../platform/service.ts';
import { hasAppEnded, type RegisteredApp } from './registered-app.ts';

export const contactsPerGroup = 2;
/** A lookup returns only a sample, so an owner with apps in more groups needs several. */
const ownerLookupsMax = 8;

export class AppLocator {
  constructor(private readonly bus: Bus) {}

  /** Ended apps stay findable by id, so that their links can report that they have ended. */
  announce(apps: readonly RegisteredApp[]): void {
    const live = apps
      .filter((app) => !hasAppEnded(app))
      .flatMap(({ id, manifest }) => [`app ${id}`, `apps ${manifest.owner}`]);
    const keys = [...live, ...apps.filter(hasAppEnded).map(({ id }) => `app ${id}`)];
    void this.bus.ask(trackerContract.announceKeys, { owner: 'apps', keys, shared: false });
  }

  async peersKnowing(id: AppId, perGroup = contactsPerGroup): Promise<PeerId[]> {
    return (await this.#lookup(`app ${id}`)).groups.flatMap(({ contacts }) =>
      contacts.slice(0, perGroup),
    );
  }

  /** This identity's apps in other groups and at `members`, each with a peer that knows it. */
  async ownApps(members: readonly PeerId[]): Promise<{ id: AppId; peer: PeerId }[]> {
    const contactsByGroup = new Map<string, readonly PeerId[]>(
      members.map((peer) => [peer, [peer]]),
    );
    for (let round = 0; round < ownerLookupsMax; round++) {
      const { groups, online } = await this.#lookup(`apps ${this.bus.self.identity}`);
      // Every tab does this periodically, and most own nothing: that is not worth a call to each
      // neighbour.
      if (!online) break;
      for (const { group, contacts } of groups) contactsByGroup.set(group, contacts);
      if (groups.length < sampledGroupsMax) break;
    }
    return (
      await Promise.all([...contactsByGroup.values()].map((contacts) => this.#ownAppsAt(contacts)))
    ).flat();
  }

  async #ownAppsAt(contacts: readonly PeerId[]): Promise<{ id: AppId; peer: PeerId }[]> {
    for (const peer of contacts) {
      const reply = await this.bus.ask(appsContract.listCallerApps, {}, { peer });
      if (reply.ok) return reply.value.body.apps.map((id) => ({ id, peer }));
    }
    return [];
  }

  async #lookup(key: string): Promise<{ groups: GroupContacts[]; online: boolean }> {
    const reply = await this.bus.ask(trackerContract.findGroups, { key });
    return reply.ok ? reply.value.body : { groups: [], online: false };
  }
}
