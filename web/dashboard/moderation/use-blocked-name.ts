import { groupNameOf } from '../../lib/identity/generated-names.ts';
import { isHex32 } from '../../lib/ids.ts';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { useLabelOf } from '../shell/use-label-of.ts';
import { useReceipts } from '../shell/use-receipts.ts';

/**
 * Returns a function that names an entry of the block list. The ids of jobs, apps and people look
 * alike, so one is named as a person only if this tab knows such a person.
 */
export function useBlockedName(): (id: string) => string {
  const { lull } = useDeps();
  const labelOf = useLabelOf();
  const jobs = useSnapshot((snapshot) => snapshot.jobs) ?? [];
  const members = useSnapshot((snapshot) => snapshot.group?.members) ?? [];
  const receipts = useReceipts().value?.receipts ?? [];
  const isPerson = (id: string) =>
    members.some(({ identity }) => identity === id) ||
    jobs.some(({ manifest }) => manifest.submitter === id) ||
    receipts.some(({ submitter }) => submitter === id);
  return (id) => {
    if (isHex32(id)) return `the group ${groupNameOf(id)}`;
    if (isPerson(id)) return labelOf(id);
    return (
      jobs.find((job) => job.id === id)?.manifest.name ??
      receipts.find(({ job }) => job === id)?.name ??
      lull.app(id).info?.name ??
      `${id.slice(0, 8)}… (no longer here)`
    );
  };
}
