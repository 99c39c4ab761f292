import type { DonorWork } from '../../kernel/protocol/contracts/ledger.ts';
import { count } from '../../data/text/format.ts';
import { TableHead } from '../components/table-head.tsx';
import { PeerName, Pill } from '../components/widgets.tsx';
import type { Connectivity } from '../sources/network-source.ts';
import type { Machine } from './machines.ts';
import { formatPeerLink } from './peer-card.tsx';
import { coresLabel, peerStatusOf } from './peer-status.ts';

interface PeerTableProps {
  /** This tab's comes first. */
  readonly machines: readonly Machine[];
  readonly work: readonly DonorWork[];
  readonly ways: Connectivity;
  readonly chosen: string;
  readonly onSelect: (peer: string) => void;
}

export function PeerTable({ machines, work, ways, chosen, onSelect }: PeerTableProps) {
  return (
    <div className="scroll">
      <table>
        <TableHead
          columns={[
            'Machine',
            'State',
            ['Cores busy', 'num wide'],
            ['Items done', 'num wide'],
            ['Failed attempts', 'num wide'],
            ['Link', 'num wide'],
          ]}
        />
        <tbody>
          {machines.map(({ member, peers }, i) => {
            const { word, tone } = peerStatusOf(member);
            const theirs = work.filter(({ identity }) => identity === member.identity);
            const total = (key: 'succeeded' | 'failed') =>
              theirs.reduce((sum, job) => sum + job[key], 0);
            const notes = [i === 0 && 'you', peers.length > 1 && `${peers.length} tabs`].filter(
              Boolean,
            );
            return (
              <tr key={member.peer} className={member.peer === chosen ? 'chosen' : undefined}>
                <td>
                  <button
                    type="button"
                    className="link nowrap"
                    aria-pressed={member.peer === chosen}
                    onClick={() => onSelect(member.peer)}
                  >
                    <PeerName identity={member.identity} />
                  </button>
                  {notes.length === 0 ? null : <span className="mute"> ({notes.join(', ')})</span>}
                </td>
                <td>
                  <Pill tone={tone}>{word}</Pill>
                </td>
                <td className="num wide">{coresLabel(member)}</td>
                <td className="num wide">{count(total('succeeded'))}</td>
                <td className={total('failed') > 0 ? 'num wide wrong' : 'num wide'}>
                  {count(total('failed'))}
                </td>
                <td className="num wide">
                  {i === 0 ? (
                    <span className="mute">–</span>
                  ) : (
                    formatPeerLink(member, ways.links.get(member.peer))
                  )}
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}
