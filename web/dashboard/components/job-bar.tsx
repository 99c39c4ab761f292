import { doneCount, totalCount, type ItemCounts } from '../../protocol/jobs/item-counts.ts';
import { SegmentedBar } from './widgets.tsx';

/** Shows a job's progress, split between earlier runs, donors and its submitter. */
export function JobBar({
  label,
  counts,
  claimed = 0,
  thick = false,
}: {
  label: string;
  counts: ItemCounts;
  claimed?: number;
  thick?: boolean;
}) {
  const of = (items = 0) => items / Math.max(1, totalCount(counts));
  return (
    <SegmentedBar
      label={label}
      thick={thick}
      value={of(doneCount(counts) + counts.failed)}
      shares={[
        { tone: 'mute', share: of(counts.reused) },
        { tone: 'tide', share: of(counts.committed) },
        { tone: 'violet', share: of(counts.computedLocally) },
        { tone: 'coral', share: of(counts.failed) },
        { tone: 'dusk', share: of(claimed) },
      ]}
    />
  );
}
