// The console's Reports tab: donors' reports and the deny list.
import { useCallback, useId, useState } from 'react';
import { nameOf } from '../../lib/identity/generated-names.ts';
import {
  deniedByLink,
  deniedKinds,
  reportReasons,
  reportsByJob,
  type DeniedKind,
  type DenyEntry,
  type Report,
} from '../../protocol/operator/deny-list.ts';
import { denyListKind } from '../../protocol/operator/signed-lists.ts';
import { usePolled } from '../shell/use-polled.ts';
import { useWallClock } from '../shell/use-wall-clock.ts';
import { ConfirmRow } from '../components/confirm-button.tsx';
import { ConfirmDialog } from '../components/confirm-dialog.tsx';
import { AddForm, Field, pastedId, ErrorMessage } from '../components/form-fields.tsx';
import { Pill, Skeleton } from '../components/widgets.tsx';
import { Link } from '../shell/router.tsx';
import { plural } from '../../data/text/format.ts';
import { usePager } from '../components/pager.tsx';
import { formatDateTime } from '../formatting/date-time.ts';
import { addDenyEntry, DenyDialog, isDenied, type DenyTarget } from './deny-dialog.tsx';
import type { OperatorSession } from '../sources/operator-session.ts';

const pollEveryMs = 30_000;
const pageRows = 10;
const reportsShownMax = 5;
const kindLabels: Readonly<Record<DeniedKind, string>> = {
  job: 'Job or app',
  code: 'Code',
  identity: 'Person',
  content: 'Stored content',
};

interface Props {
  readonly session: OperatorSession;
  readonly entries: readonly DenyEntry[];
}

export function ReportsTab({ session, entries }: Props) {
  const { value, error } = usePolled(
    useCallback(() => session.reports().then(reportsByJob), [session]),
    pollEveryMs,
  );

  const jobs = value ?? [];
  const { first, end, pager } = usePager(jobs.length, pageRows);
  return (
    <>
      <section className="card stack" aria-label="Reports">
        <h2>Reported by donors</h2>
        <ErrorMessage>{error}</ErrorMessage>
        {value === null && error === '' ? <Skeleton lines={2} label="Loading reports" /> : null}
        {value?.length === 0 ? <p className="mute">No reports.</p> : null}
        {jobs.slice(first, end).map((reports) => (
          <ReportedJob
            key={reports[0]!.job}
            session={session}
            entries={entries}
            reports={reports}
          />
        ))}
        {pager}
      </section>
      <Denials session={session} entries={entries} />
    </>
  );
}

function ReportedJob({ session, entries, reports }: Props & { reports: readonly Report[] }) {
  const [denying, setDenying] = useState(false);
  const now = useWallClock();
  const { job, name, codeHash, submitter } = reports[0]!;
  const suspect: DenyTarget = { name, job, code: codeHash, identity: submitter };
  return (
    <div className="reported">
      <div className="between">
        <p>
          <Link to={`/jobs/${job}`}>
            <b>{name || 'A job'}</b>
          </Link>{' '}
          <span className="mute sm">
            by {nameOf(submitter)}, {plural(reports.length, 'report')}
          </span>
        </p>
        {isDenied(suspect, entries) ? (
          <Pill tone="coral">denied</Pill>
        ) : (
          <button
            type="button"
            className="btn ghost small"
            aria-label={`Deny ${name}`}
            onClick={() => setDenying(true)}
          >
            Deny
          </button>
        )}
      </div>
      {reports.slice(-reportsShownMax).map(({ reporter, reason, words, at }) => (
        <p key={reporter} className="sm">
          {reportReasons[reason]}. {words === '' ? null : <bdi>“{words}”</bdi>}{' '}
          <span className="mute">
            {nameOf(reporter)}, {formatDateTime(Math.min(at, now), now)}
          </span>
        </p>
      ))}
      {denying ? (
        <DenyDialog session={session} suspect={suspect} onClose={() => setDenying(false)} />
      ) : null}
    </div>
  );
}

function Denials({ session, entries }: Props) {
  const field = useId();
  const [asked, setAsked] = useState<{ entry: DenyEntry; answer: (isDenied: boolean) => void }>();
  const ask = (entry: DenyEntry) =>
    new Promise<boolean>((answer) => setAsked({ entry, answer })).finally(() =>
      setAsked(undefined),
    );
  const allow = (id: string) =>
    session.change(denyListKind, (list) => ({
      entries: list.entries.filter((entry) => entry.id !== id),
    }));
  return (
    <section className="card stack" aria-label="Denied">
      <h2>Denied on this site</h2>
      {entries.length === 0 ? (
        <p className="mute">Nothing is denied.</p>
      ) : (
        <ul className="file-list">
          {entries.map(({ what, id, reason }) => (
            <ConfirmRow
              key={id}
              verb="Allow again"
              question="Allow it again?"
              consequence={`Every tab of the site accepts it again, and this entry is deleted: “${reason}”`}
              action="Lift denial"
              yes={() => allow(id)}
            >
              {reason}{' '}
              <span className="mute sm nowrap" title={id}>
                {kindLabels[what]} {what === 'identity' ? nameOf(id) : `${id.slice(0, 12)}…`}
              </span>
            </ConfirmRow>
          ))}
        </ul>
      )}
      <AddForm
        action="Deny"
        add={(entered) =>
          ask({
            ...(deniedByLink(entered('id')) ?? {
              what: entered('what') as DeniedKind,
              id: pastedId(entered('id'), 'An id'),
            }),
            reason: entered('reason'),
          })
        }
      >
        <div className="field">
          <label htmlFor={field}>Type</label>
          <select id={field} name="what">
            {deniedKinds.map((kind) => (
              <option key={kind} value={kind}>
                {kindLabels[kind]}
              </option>
            ))}
          </select>
        </div>
        <Field label="ID or link" name="id" required placeholder="a link sets its own type" />
        <Field
          label="Reason"
          name="reason"
          required
          maxLength={200}
          placeholder="everybody can read it"
        />
      </AddForm>
      {asked && (
        <ConfirmDialog
          title="Deny it on the whole site?"
          action="Add to deny list"
          yes={() => addDenyEntry(session, asked.entry).then(() => asked.answer(true))}
          onNo={() => asked.answer(false)}
        >
          <p>
            {kindLabels[asked.entry.what]} {asked.entry.id.slice(0, 12)}…: tabs refuse it, and
            delete its data.
          </p>
        </ConfirmDialog>
      )}
    </section>
  );
}
