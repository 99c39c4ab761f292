import { memo, type ReactNode } from 'react';
import type { GroupId } from '../../lib/ids.ts';
import { groupNameOf } from '../../lib/identity/generated-names.ts';
import { plural } from '../../data/text/format.ts';
import { useHeld } from '../components/use-held.ts';
import { PeerName, Pill, type Tone } from '../components/widgets.tsx';
import { useSnapshot } from '../shell/deps.ts';
import type { NetworkEvent } from '../sources/network-history.ts';
import { JobLink } from './job-link.tsx';

interface HistoryLine {
  readonly at: number;
  readonly word: string;
  readonly tone: Tone;
  readonly text: ReactNode;
}

const timeOf = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });

/** Memoised, because the page around it is drawn several times a second. */
export const HistoryCard = memo(function HistoryCard() {
  const [history, ref] = useHeld(useSnapshot((snapshot) => snapshot.networkHistory));
  const lines = history.flatMap(linesOf).toSorted((a, b) => b.at - a.at);
  return (
    <section className="card stack" aria-label="History">
      <h2>History since this tab was opened</h2>
      {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- the keyboard must be able to scroll it */}
      <div className="history-list" role="group" aria-label="Events, the latest first" tabIndex={0}>
        <ol ref={ref}>
          {lines.map(({ at, word, tone, text }, i) => (
            <li key={lines.length - i}>
              <time dateTime={new Date(at).toISOString()} title={new Date(at).toLocaleString()}>
                {timeOf.format(at)}
              </time>
              <Pill tone={tone}>{word}</Pill>
              <p>{text}</p>
            </li>
          ))}
        </ol>
      </div>
    </section>
  );
});

const GroupName = ({ group }: { group: GroupId }) => (
  <span className="nowrap">{groupNameOf(group)}</span>
);

const sinceLastLook = ({ isUnobserved }: { isUnobserved?: true }) =>
  isUnobserved ? ' since you last looked' : '';

/** The latest first. */
function linesOf(event: NetworkEvent): HistoryLine[] {
  const line = (word: string, tone: Tone, text: ReactNode, at = event.at) => [
    { at, word, tone, text },
  ];
  switch (event.kind) {
    case 'entered':
      return line(
        'joined',
        'mute',
        <>
          This tab joined <GroupName group={event.group} />.
        </>,
      );
    case 'dormant':
      return line('asleep', 'mute', 'This tab disconnected, so that your machine could sleep.');
    case 'joined':
      return line(
        'joined',
        'mute',
        <>
          <PeerName identity={event.identity} /> joined{sinceLastLook(event)}.
        </>,
      );
    case 'left':
      return line(
        'left',
        'mute',
        <>
          <PeerName identity={event.identity} /> left{sinceLastLook(event)}.
        </>,
      );
    case 'slept':
      return line(
        'asleep',
        'mute',
        <>
          <PeerName identity={event.identity} /> disconnected until it is needed.
        </>,
      );
    case 'lost':
      return line(
        'lost',
        'coral',
        <>
          <PeerName identity={event.identity} /> stopped responding.
        </>,
      );
    case 'split':
      return line(
        'split',
        'dusk',
        <>
          The group split into <GroupName group={event.group} /> and{' '}
          <GroupName group={event.other} />.
        </>,
      );
    case 'merged':
      return line(
        'merged',
        'tide',
        <>
          <GroupName group={event.other} /> merged into <GroupName group={event.group} />.
        </>,
      );
    case 'cut':
      return line(
        'cut off',
        'coral',
        <>
          <GroupName group={event.other} /> became unreachable.
        </>,
      );
    case 'reconnected':
      return line(
        'connected',
        'tide',
        <>
          <GroupName group={event.other} /> was reached again.
        </>,
      );
    case 'repaired':
      return line(
        'repaired',
        'tide',
        <>
          Others took over {plural(event.objects, 'object')} that{' '}
          <PeerName identity={event.holder} /> had stored.
        </>,
      );
    case 'concurrent': {
      const job = <JobLink job={event.job} name={event.name} />;
      const sides =
        event.other === null ? (
          'two machines of this group'
        ) : (
          <>
            this group and <GroupName group={event.other} />
          </>
        );
      return [
        ...(event.mergedAt === null
          ? []
          : line('merged', 'tide', <>{job}: the two ledgers were merged.</>, event.mergedAt)),
        ...line(
          'concurrent',
          'dusk',
          <>
            {job}: {sides} each had events that the other lacked.
          </>,
        ),
      ];
    }
  }
}
