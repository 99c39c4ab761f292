// Handlers that issue, exchange and apply retention records, and tell what an identity's data
// occupies.
import { retentionRecordsPerMessageMax } from '../../../../protocol/contracts/blocks-retention.ts';
import { jobKey, retentionKey } from '../../../../protocol/objects/retention-record.ts';
import { isReleased } from '../../../../protocol/objects/retention.ts';
import type { BlocksComponents, BlocksHandlers } from '../create-components.ts';

const holdsCheckedMax = 16;

export function createRetentionHandlers(
  components: BlocksComponents,
): Pick<
  BlocksHandlers,
  | 'updateRetentionRecord'
  | 'listRetentionRecords'
  | 'findRetentionRecords'
  | 'pushRetentionRecords'
  | 'fetchRetentionRecords'
  | 'announceRetentionRecords'
  | 'pullRetentionRecords'
  | 'evictJob'
  | 'takeInventory'
  | 'getInventory'
> {
  const {
    self,
    state,
    locations,
    releases: records,
    retentionSync,
    own,
    reclaimer,
    inventory,
  } = components;
  const { table } = records;
  return {
    updateRetentionRecord: async (change) => {
      await state.loaded;
      // It must supersede what another of the owner's machines has signed, whatever that one's clock.
      const isLasting = change.extendedTo !== undefined || (change.state ?? 'kept') !== 'kept';
      if (isLasting || change.evictableAt === null || change.attached !== undefined)
        await retentionSync.fetch(change.subject);
      const { signed, applied } = await records.issue(change);
      // A tab without a store may exit next, and its last retention record would be lost with it.
      const mayBeLost = isLasting && own.store() === null;
      const sending = mayBeLost ? retentionSync.deliver(signed) : retentionSync.push(signed);
      const [acknowledged] = await Promise.all([sending, applied]);
      return { acknowledged };
    },
    listRetentionRecords: async () => {
      await state.loaded;
      return { releases: table.entries().map(({ record }) => record) };
    },
    findRetentionRecords: async ({ id, follow }) => {
      await state.loaded;
      if (follow) retentionSync.replicate();
      // A tab that does not replicate retention records may have missed the end of a hold.
      const holders = table
        .holdsOn(id)
        .slice(0, holdsCheckedMax)
        .map(({ usedBy }) => usedBy!);
      await Promise.all([id, ...holders].map((subject) => retentionSync.fetch(subject)));
      return { releases: table.about(id).map(({ record }) => record) };
    },
    pushRetentionRecords: async ({ releases: signed }, { from }) => {
      await state.loaded;
      await retentionSync.onPushed(from, signed);
      return {};
    },
    fetchRetentionRecords: async ({ id }) => {
      await state.loaded;
      return {
        releases: table
          .about(id)
          .slice(0, retentionRecordsPerMessageMax)
          .map(({ signed }) => signed),
      };
    },
    announceRetentionRecords: async ({ digest }, { from }) => {
      await state.loaded;
      await retentionSync.onAnnounced(from, digest);
      return {};
    },
    pullRetentionRecords: async ({ digests, from }) => {
      await state.loaded;
      return retentionSync.page(digests, from);
    },
    evictJob: async ({ job, itemCount, untagged }) => {
      await state.loaded;
      const record = table.get(jobKey(job));
      await (untagged === undefined
        ? reclaimer.evict(record, itemCount)
        : reclaimer.dropUntagged(record, untagged));
      return {};
    },
    takeInventory: async ({ groups }) => {
      await state.loaded;
      const { jobs, files } = await inventory.ofNetwork([
        ...groups,
        ...locations.neighbours().map(({ group }) => group),
      ]);
      // Other groups learn of a release a few seconds later.
      const remains = (subject: string) =>
        !isReleased(table.get(retentionKey(self.identity, subject)));
      return {
        jobs: jobs.filter(({ key }) => remains(key)),
        files: files.filter(({ id }) => remains(id)),
      };
    },
    getInventory: async ({ owner, of }) => {
      await state.loaded;
      const taken = of === 'store' ? inventory.ofStore(owner) : await inventory.ofGroup(owner);
      return { ...taken, group: self.group() };
    },
  };
}
