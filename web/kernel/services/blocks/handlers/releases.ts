// Handlers that issue, exchange and apply releases, and tell what an identity's data occupies.
import { releasesPerMessageMax } from '../../../protocol/contracts/blocks-releases.ts';
import { jobKey, releaseKey } from '../../../protocol/objects/release.ts';
import { isReleased } from '../../../protocol/objects/retention.ts';
import type { BlocksComponents, BlocksHandlers } from '../create-components.ts';

const holdsCheckedMax = 16;

export function createReleaseHandlers(
  components: BlocksComponents,
): Pick<BlocksHandlers, 'releases' | 'tombstones' | 'jobs' | 'inventory'> {
  const { self, state, locations, releases, releaseSync, own, reclaimer, inventory } = components;
  const { table } = releases;
  return {
    releases: {
      update: async (change) => {
        await state.loaded;
        // It must supersede what another of the owner's machines has signed, whatever that one's clock.
        const isLasting = change.extendedTo !== undefined || (change.state ?? 'kept') !== 'kept';
        if (isLasting || change.evictableAt === null) await releaseSync.fetch(change.subject);
        const { signed, applied } = await releases.issue(change);
        // A tab without a store may exit next, and its last release would be lost with it.
        const mayBeLost = isLasting && own.store() === null;
        const sending = mayBeLost ? releaseSync.deliver(signed) : releaseSync.push(signed);
        const [acknowledged] = await Promise.all([sending, applied]);
        return { acknowledged };
      },
      query: async () => {
        await state.loaded;
        return { releases: table.entries().map(({ release }) => release) };
      },
      lookup: async ({ id }) => {
        await state.loaded;
        // A tab that does not replicate releases may have missed the end of a hold.
        const holders = table
          .holdsOn(id)
          .slice(0, holdsCheckedMax)
          .map(({ usedBy }) => usedBy!);
        await Promise.all([id, ...holders].map((subject) => releaseSync.fetch(subject)));
        return { releases: table.about(id).map(({ release }) => release) };
      },
    },
    tombstones: {
      insert: async ({ releases: signed }, { from }) => {
        await state.loaded;
        await releaseSync.onPushed(from, signed);
        return {};
      },
      get: async ({ id }) => {
        await state.loaded;
        return {
          releases: table
            .about(id)
            .slice(0, releasesPerMessageMax)
            .map(({ signed }) => signed),
        };
      },
      update: async ({ digest }, { from }) => {
        await state.loaded;
        await releaseSync.onAnnounced(from, digest);
        return {};
      },
      query: async ({ digests, from }) => {
        await state.loaded;
        return releaseSync.page(digests, from);
      },
    },
    jobs: {
      delete: async ({ job, itemCount, untagged }) => {
        await state.loaded;
        const release = table.get(jobKey(job));
        await (untagged === undefined
          ? reclaimer.evict(release, itemCount)
          : reclaimer.dropUntagged(release, untagged));
        return {};
      },
    },
    inventory: {
      query: async ({ groups }) => {
        await state.loaded;
        const { jobs, files } = await inventory.ofNetwork([
          ...groups,
          ...locations.neighbours().map(({ group }) => group),
        ]);
        // Other groups learn of a release a few seconds later.
        const remains = (subject: string) =>
          !isReleased(table.get(releaseKey(self.identity, subject)));
        return {
          jobs: jobs.filter(({ key }) => remains(key)),
          files: files.filter(({ id }) => remains(id)),
        };
      },
      get: async ({ owner, of }) => {
        await state.loaded;
        const taken = of === 'store' ? inventory.ofStore(owner) : await inventory.ofGroup(owner);
        return { ...taken, group: self.group() };
      },
    },
  };
}
