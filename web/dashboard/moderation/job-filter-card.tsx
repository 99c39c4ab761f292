// Lets the donor choose whose jobs run here: the follow list, the block list, and a summary of the
// operator's deny list.
import { useState } from 'react';
import type { Limits, ResourceState } from '../../protocol/contracts/resources.ts';
import { useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { useEditedLimits } from '../shell/use-edited-limits.ts';
import { useLabelOf } from '../shell/use-label-of.ts';
import { useBlockedName } from './use-blocked-name.ts';
import { withoutId } from './id-lists.ts';
import { formatDenyListSummary, formatRefusedDenyList } from './deny-list-messages.ts';

export function JobFilterCard({ resources }: { resources: ResourceState }) {
  const { limits, change, error } = useEditedLimits(resources.limits);
  const labelOf = useLabelOf();
  const blockedName = useBlockedName();
  const option = (value: Limits['jobs'], words: string) => (
    <label className="tick">
      <input
        type="radio"
        name="whose-jobs"
        checked={limits.jobs === value}
        onChange={() => change({ jobs: value })}
      />{' '}
      {words}
    </label>
  );
  const hasChosen = limits.jobs !== 'all' || limits.follow.length + limits.never.length > 0;
  // The first choice opens the card, and only the user closes it.
  const [wasOpened, setOpened] = useState(hasChosen);
  if (hasChosen && !wasOpened) setOpened(true);
  return (
    <details className="card fold" open={wasOpened}>
      <summary>
        Whose jobs may run here <span className="mute">{hasChosen ? '' : 'everybody’s'}</span>
      </summary>
      <div className="choice">
        <fieldset className="whose">
          <legend className="h2">Jobs to run</legend>
          {option('all', 'Everybody’s jobs')}
          {option('followed', 'Only my own and those of people I follow')}
        </fieldset>
        <IdList
          title="People I follow"
          empty="Nobody yet. Follow someone from a job that runs here to give them their own share of this machine."
          action="Unfollow"
          ids={limits.follow}
          name={labelOf}
          remove={(id) => change({ follow: withoutId(limits.follow, id) })}
        />
        <IdList
          title="Never run here"
          empty="Nothing yet. Anything you block with “Never run” is listed here."
          action="Allow again"
          ids={limits.never}
          name={blockedName}
          remove={(id) => change({ never: withoutId(limits.never, id) })}
        />
        <DenyListSummary />
        {error === '' ? null : <Notice tone="coral">{error}</Notice>}
      </div>
    </details>
  );
}

/** Summarises the operator's deny list; renders nothing if the site has no operator. */
function DenyListSummary() {
  const denied = useSnapshot((snapshot) => snapshot.denied);
  if (denied === null || denied.operator === null) return null;
  const refused = formatRefusedDenyList(denied);
  return (
    <div className="denied-here sm">
      <p className="mute">{formatDenyListSummary(denied)}</p>
      {denied.entries.length === 0 ? null : (
        <details>
          <summary>Denied entries</summary>
          <ul>
            {denied.entries.slice(0, 100).map(({ what, id, reason }) => (
              <li key={`${what} ${id}`}>
                <span className="mute">
                  {what} <span className="fingerprint">{id.slice(0, 16)}</span>
                </span>{' '}
                {reason}
              </li>
            ))}
          </ul>
        </details>
      )}
      {refused === '' ? null : <p className="mute">{refused}</p>}
    </div>
  );
}

function IdList<T extends string>({
  title,
  empty,
  action,
  ids,
  name,
  remove,
}: {
  title: string;
  empty: string;
  action: string;
  ids: readonly T[];
  name: (id: string) => string;
  remove: (id: T) => void;
}) {
  return (
    <div className="listed">
      <h2>{title}</h2>
      {ids.length === 0 ? <p className="mute sm">{empty}</p> : null}
      <ul>
        {ids.map((id) => (
          <li key={id}>
            <span title={id}>{name(id)}</span>
            <button
              type="button"
              className="link sm"
              aria-label={`${action}: ${name(id)}`}
              onClick={() => remove(id)}
            >
              {action}
            </button>
          </li>
        ))}
      </ul>
    </div>
  );
}
