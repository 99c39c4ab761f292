import type { ReactNode } from 'react';
import { bytes, count, plural } from '../../data/text/format.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { usePager } from '../components/pager.tsx';
import { TableHead } from '../components/table-head.tsx';
import { useHeldRows } from '../components/use-held.ts';
import { useSnapshot } from '../shell/deps.ts';
import type { OwnerSum } from './storage-messages.ts';

const pageRows = 10;

/** Objects number in the thousands, so they get one row per user. */
export function OwnerTotals({
  sums,
  heading,
  actionFor,
}: {
  sums: readonly OwnerSum[];
  heading: string;
  /** The control at the end of each row. */
  actionFor?: (sum: OwnerSum) => ReactNode;
}) {
  const self = useSnapshot((snapshot) => snapshot.self?.identity);
  const [rows, ref, classOf] = useHeldRows(sums, ({ by }) => by);
  const { first, end, pager } = usePager(rows.length, pageRows);
  return (
    <>
      <table className="sums" aria-label={`${heading} each user`}>
        <TableHead
          columns={[
            heading,
            ['Objects', 'num wide'],
            ['Stored here', 'num'],
            ['Health', actionFor ? 'sum-health wide' : 'sum-health'],
            ...(actionFor ? [{ unseen: 'Actions', className: 'num' }] : []),
          ]}
        />
        <tbody ref={ref}>
          {rows.slice(first, end).map((sum) => (
            <tr key={sum.by} className={classOf(sum)}>
              <td className="nowrap">{sum.by === self ? 'you' : nameOf(sum.by)}</td>
              <td className="num wide">{count(sum.objects)}</td>
              <td className="num">{bytes(sum.heldHereBytes)}</td>
              <td className={actionFor ? 'sum-health wide' : 'sum-health'}>
                {sum.short === 0 ? (
                  'all online'
                ) : (
                  <span className="waits">{plural(sum.short, 'lacks a copy', 'lack a copy')}</span>
                )}
              </td>
              {actionFor && <td className="num">{actionFor(sum)}</td>}
            </tr>
          ))}
        </tbody>
      </table>
      {pager}
    </>
  );
}
