// The form field for checking results, with the estimated cost for the donors who are online.
import { useEffect, useState } from 'react';
import { Checkbox } from '../../components/form-fields.tsx';
import { useDeps, useSnapshot } from '../../shell/deps.ts';
import { joinedMembers } from '../../snapshot-store.ts';
import {
  comparisonOf,
  offersIntervals,
  redundancyOf,
  withDefaultCheck,
  wrongMaxOf,
  type CheckingDraft,
} from '../draft/checking-draft.ts';
import { describeChecking, percentOf, recommendsAudit } from './checking-summary.ts';
import { codeOf, type Draft } from '../draft/draft.ts';
import { itemCount } from '../draft/input-draft.ts';
import type { Trial } from '../trial/use-trial.ts';

interface Props {
  readonly draft: Draft;
  readonly error: string | undefined;
  readonly onChange: (part: Partial<Draft>) => void;
}

export function CheckingField({ trial, ...props }: Props & { readonly trial: Trial | undefined }) {
  const { error, onChange } = props;
  const hasStrangers = useSnapshot((snapshot) => snapshot.hasStrangers);
  const draft = withDefaultCheck(props.draft, hasStrangers);
  const current = trial !== undefined && codeOf(trial.draft) === codeOf(draft) ? trial : undefined;
  const items = itemCount(draft) || (current?.items ?? 0);
  const isAudited = draft.checked && redundancyOf(draft) === 'audited';
  const hint = (
    <>
      {draft.checked ? (
        <CheckingCost
          draft={draft}
          trial={current}
          items={items}
          trustsOwnMachine={
            hasStrangers &&
            (props.draft.checked === undefined || redundancyOf(draft) === 'adaptive')
          }
        />
      ) : (
        'Without this, each item is computed once, and its result is not verified.'
      )}
      {recommendsAudit(items) && !isAudited
        ? ' For thousands of items an audit is recommended: it costs little, and holds however many donors lie.'
        : null}
    </>
  );
  return (
    <Checkbox
      label="Check the results"
      hint={hint}
      on={draft.checked === true}
      onChange={(checked) => onChange({ checked: checked === hasStrangers ? undefined : checked })}
    >
      {draft.checked ? <CheckingChoices draft={draft} error={error} onChange={onChange} /> : null}
    </Checkbox>
  );
}

function CheckingCost({
  draft,
  trial,
  items,
  trustsOwnMachine,
}: {
  draft: Draft;
  trial: Trial | undefined;
  items: number;
  trustsOwnMachine: boolean;
}) {
  const { lull, trials } = useDeps();
  const [trusted, setTrusted] = useState<readonly string[]>([]);
  useEffect(() => {
    // A kernel that fails to start is reported elsewhere on the page.
    lull.ready.then(() => trials.trusted()).then(setTrusted, () => undefined);
  }, [lull, trials]);
  const members = useSnapshot(joinedMembers);
  const staysOffline = useSnapshot(({ relay }) => relay?.isCutOff === true);
  if ((!members || staysOffline) && redundancyOf(draft) !== 'audited')
    return 'Donors must agree on each result, so items are computed more than once. This tab is not connected yet, and cannot tell who is online.';
  const donors = new Set<string>(
    (members ?? [])
      .filter(({ offer }) => offer !== null && offer.state !== 'off')
      .map(({ identity }) => identity),
  );
  const times =
    trial?.tried.items.filter(({ error }) => error === null).map(({ tookMs }) => tookMs) ?? [];
  return describeChecking(
    redundancyOf(draft),
    {
      donors: donors.size,
      known: new Set(trusted.filter((identity) => donors.has(identity))).size,
      items,
      itemMs: times.length === 0 ? undefined : times.reduce((sum, ms) => sum + ms) / times.length,
    },
    wrongMaxOf(draft.checking),
    trustsOwnMachine,
  );
}

function CheckingChoices({ draft, error, onChange }: Props) {
  const { checking } = draft;
  const redundancy = redundancyOf(draft);
  const compare = redundancy === 'intervals' ? undefined : comparisonOf(checking);
  const wrongMax = wrongMaxOf(checking);
  const bound = (key: keyof CheckingDraft) => ({
    id: `job-checking-${key}`,
    value: checking[key],
    onChange: ({ target }: { target: { value: string } }) =>
      onChange({ checked: true, checking: { ...checking, [key]: target.value } }),
  });
  const typed = {
    'aria-invalid': error !== undefined,
    'aria-describedby': 'job-checking-hint',
    spellCheck: false,
  };
  return (
    <div className="checking-choices">
      <div className="field">
        <label htmlFor="job-checking-method">Method</label>
        <select {...bound('method')} value={redundancy}>
          <option value="adaptive">pairs, then spot checks</option>
          <option value="audited">an audit on my machine</option>
          {[2, 3, 4, 5].map((count) => (
            <option key={count} value={count}>
              {count} donors for every item
            </option>
          ))}
          {offersIntervals(draft.runtime) ? (
            <option value="intervals">intervals of long items</option>
          ) : null}
        </select>
      </div>
      {redundancy === 'audited' ? (
        <div className="field">
          <label htmlFor="job-checking-wrongMax">Detects</label>
          <select {...bound('wrongMax')} value={wrongMax}>
            {[...new Set([0.05, 0.01, 0.001, wrongMax])].map((share) => (
              <option key={share} value={share}>
                {percentOf(share)} wrong results
              </option>
            ))}
          </select>
        </div>
      ) : null}
      {compare === undefined ? null : (
        <div className="field">
          <label htmlFor="job-checking-compare">Results agree if</label>
          <select {...bound('compare')} value={compare}>
            <option value="exact">they are equal</option>
            <option value="sameEngine">equal, on one engine only</option>
            <option value="close">their numbers are close</option>
            {redundancy === 'audited' ? null : <option value="module">my function says so</option>}
          </select>
          {compare === 'close' ? (
            <input
              type="text"
              aria-label="Tolerance"
              autoComplete="off"
              {...bound('close')}
              {...typed}
            />
          ) : null}
          {compare === 'module' ? (
            <textarea
              className="code"
              aria-label="Comparison"
              rows={4}
              wrap="off"
              {...bound('module')}
              {...typed}
            />
          ) : null}
          <span id="job-checking-hint" className={error === undefined ? 'hint' : 'hint wrong'}>
            {error ?? hints[compare]}
          </span>
        </div>
      )}
    </div>
  );
}

const hints: Readonly<Record<CheckingDraft['compare'], string>> = {
  exact:
    'All donors get the same random numbers and Math functions, so most code needs no tolerance.',
  sameEngine: 'Only browsers that compute the same last digits as this one take part.',
  close: 'A relative tolerance, for every number in a result.',
  module: 'A module whose default export gets two results of one item, and returns true or false.',
};
