// Collapsible usage statements. They may have to fetch measurements from other tabs, so they poll
// only while expanded.
import { useCallback, useMemo, useState } from 'react';
import type { Usage, UsageOptions } from '../../client/api/usage-types.ts';
import { usePolled } from '../shell/use-polled.ts';
import { Skeleton } from '../components/widgets.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { usageRowTitles } from '../../client/api/statement-format.ts';
import { CollapsibleCard } from '../components/collapsible-card.tsx';
import { useTeam } from './use-team.ts';
import { UsageTable } from './usage-table.tsx';

const pollEveryMs = 5_000;
const monthsOffered = 13;
const groupings = ['job', 'donor', 'submitter', 'team', 'month'] as const;
const scopes = {
  all: 'The whole network',
  donor: 'What you donated',
  submitter: 'What you used',
} as const;

/** The usage of one job or app. */
export const StatementCard = ({ of }: { of: string }) => (
  <CollapsibleCard resets title="Resource usage" note="processor, memory, data and files">
    <Statement of={of} />
  </CollapsibleCard>
);

/** The usage of all jobs and apps. */
export const OverallUsageCard = () => (
  <CollapsibleCard resets title="Usage statements" note="by job, person, team and month">
    <Statement of={undefined} />
  </CollapsibleCard>
);

function Statement({ of }: { of: string | undefined }) {
  const { lull, team: teams } = useDeps();
  const { team } = useTeam();
  const self = useSnapshot((snapshot) => snapshot.self?.identity);
  const [by, setBy] = useState<Usage['by']>(of === undefined ? 'job' : 'donor');
  const [scope, setScope] = useState<keyof typeof scopes>('all');
  const [month, setMonth] = useState('');
  const months = useMemo(() => lastMonths(), []);
  const load = useCallback(() => {
    const whose: UsageOptions = scope === 'all' ? {} : { [scope]: self };
    return lull.usage({
      of,
      by,
      month: month || undefined,
      teams: team === null ? [] : [teams.linkOf(team)],
      files: true,
      ...whose,
    });
  }, [lull, of, by, month, scope, self, team, teams]);
  const { value: usage, error } = usePolled(load, pollEveryMs);
  const rowChoices = groupings
    .filter((key) => (key !== 'job' || of === undefined) && (key !== 'team' || team !== null))
    .map((key): [string, string] => [key, usageRowTitles[key]]);
  return (
    <div className="stack">
      <div className="statement-choices">
        <Choice label="Rows" value={by} choices={rowChoices} onChange={setBy} />
        {of === undefined ? (
          <>
            <Choice
              label="Scope"
              value={scope}
              choices={Object.entries(scopes)}
              onChange={setScope}
            />
            <Choice
              label="Month"
              value={month}
              choices={[['', 'All months'], ...months]}
              onChange={setMonth}
            />
          </>
        ) : null}
      </div>
      {error === '' ? null : <Notice tone="dusk">{error}</Notice>}
      {usage !== null ? <UsageTable usage={usage} /> : error === '' ? <Skeleton lines={4} /> : null}
      {of === undefined ? (
        <p className="mute sm">
          Statements count the items that a job kept. “Time donated” can be more, because it
          includes loading the code, and work that was interrupted.
        </p>
      ) : null}
    </div>
  );
}

type Choices = readonly (readonly [value: string, label: string])[];

function Choice<T extends string>({
  label,
  value,
  choices,
  onChange,
}: {
  label: string;
  value: T;
  choices: Choices;
  onChange: (value: T) => void;
}) {
  return (
    <label className="sm">
      <span className="mute">{label}</span>
      <select value={value} onChange={(event) => onChange(event.target.value as T)}>
        {choices.map(([key, text]) => (
          <option key={key} value={key}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

function lastMonths(): Choices {
  const now = new Date();
  return Array.from({ length: monthsOffered }, (_, ago) => {
    const first = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - ago));
    return [
      first.toISOString().slice(0, 7),
      first.toLocaleDateString('en', { month: 'long', year: 'numeric', timeZone: 'UTC' }),
    ];
  });
}
