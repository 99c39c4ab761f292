import type { Overview } from '../../../client/api/types.ts';
import type { Roster } from '../../../protocol/contracts/roster.ts';
import { PeerName } from '../../components/widgets.tsx';
import { TableHead } from '../../components/table-head.tsx';
import { useRoster } from '../../shell/use-roster.ts';
import { useSnapshot } from '../../shell/deps.ts';
import { colourOf } from '../../charts/figures.tsx';
import { count, duration, plural } from '../../../data/text/format.ts';
import { namedDonorsMax } from './throughput-chart.tsx';

const rowsMax = 24;

/** Each donor's share of the job and current status. The colours match the throughput chart. */
export function JobDonorTable({
  overview,
  own,
  ended,
}: {
  overview: Overview;
  own: string | undefined;
  ended: boolean;
}) {
  const roster = useRoster().value;
  const isDormant = useSnapshot(({ phase }) => phase.kind === 'dormant');
  const { contributors, unattributed } = overview;
  if (contributors.length === 0)
    return (
      <p className="mute sm">
        {ended ? 'Nobody finished an item.' : 'Nobody has finished an item yet.'}
      </p>
    );
  return (
    <div className="scroll">
      <table className="compact">
        <TableHead columns={['Machine', ['Items', 'num'], ['Compute time', 'num']]} />
        <tbody>
          {contributors.slice(0, rowsMax).map(({ identity, items, tookMs }, rank) => (
            <tr key={identity}>
              <td className="nowrap">
                <i
                  className={`peer-colour line${rank < namedDonorsMax ? colourOf(rank) : colourOf(namedDonorsMax)}`}
                />
                <PeerName identity={identity} self={own} />
                <div className="mute sm peer-now">
                  {roster === null || isDormant ? '…' : stateIn(roster, identity)}
                </div>
              </td>
              <td className="num">{count(items)}</td>
              <td className="num">{duration(tookMs)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {contributors.length > rowsMax ? (
        <p className="mute sm">And {plural(contributors.length - rowsMax, 'more donor')}.</p>
      ) : null}
      {unattributed === undefined ? null : (
        <p className="mute sm">
          The donors of {plural(unattributed, 'item')} are not known here, so these figures are too
          low.
        </p>
      )}
    </div>
  );
}

export function stateIn(
  { machines, extent }: Pick<Roster, 'machines' | 'extent'>,
  identity: string,
): string {
  const theirs = machines.filter((machine) => machine.identity === identity);
  const machine = theirs.find(({ isDonor }) => isDonor) ?? theirs[0];
  if (machine === undefined) return extent === 'whole' ? 'offline' : 'not in this group';
  // A break between two parts would only flicker here, in a word that a newcomer has not met.
  return machine.state === 'between parts' ? 'computing' : machine.state;
}
