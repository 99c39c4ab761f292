// The console's Reports tab: donors' reports and the deny list.
import { useCallback, useId, useState } from 'react';
import { nameOf } from '../../kernel/lib/names.ts';
import { deniedKinds, reportReasons, reportsByJob, type DeniedKind, type DenyEntry, type Report } from '../../kernel/protocol/deny-list.ts';
import { denyListKind } from '../../kernel/protocol/operator-lists.ts';
import { usePolled } from '../data/use-polled.ts';
import { useWall } from '../data/use-wall.ts';
import { AddForm, Field, pastedId, Problem } from '../pieces/form-pieces.tsx';
import { Pager, pageThere } from '../pieces/pager.tsx';
import { Pill, Skeleton } from '../pieces/pieces.tsx';
import { useCommand } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { plural } from '../view/format.ts';
import { when } from '../view/when.ts';
import { deny, DenyDialog, isDenied, type Suspect } from './deny-dialog.tsx';
import type { OperatorSession } from './source.ts';

const askEveryMs = 30_000;
const pageRows = 10;
const reportsShownMax = 5;
const kindWords: Readonly<Record<DeniedKind, string>> = { job: 'Job or app', code: 'Code', identity: 'Person' };

interface Props {
  readonly session: OperatorSession;
  readonly entries: readonly DenyEntry[];
}

export function ReportsPart({ session, entries }: Props) {
  const { value, problem } = usePolled(
    useCallback(() => session.reports().then(reportsByJob), [session]),
    askEveryMs,
  );
  const [wanted, setPage] = useState(0);
  const jobs = value ?? [];
  const page = pageThere(jobs.length, pageRows, wanted);
  return (
    <>
      <section className="card stack" aria-label="Reports">
        <h2>Reported by donors</h2>
        <Problem>{problem}</Problem>
        {value === null && problem === '' ? <Skeleton lines={2} label="Loading reports" /> : null}
        {value?.length === 0 ? <p className="mute">No reports.</p> : null}
        {jobs.slice(page * pageRows, (page + 1) * pageRows).map((reports) => (
          <Reported key={reports[0]!.job} session={session} entries={entries} reports={reports} />
        ))}
        <Pager rows={jobs.length} pageRows={pageRows} page={page} turn={setPage} />
      </section>
      <Denials session={session} entries={entries} />
    </>
  );
}

function Reported({ session, entries, reports }: Props & { reports: readonly Report[] }) {
  const [denying, setDenying] = useState(false);
  const now = useWall();
  const { job, name, codeHash, submitter } = reports[0]!;
  const suspect: Suspect = { name, job, code: codeHash, identity: submitter };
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
          <button type="button" className="btn ghost small" aria-label={`Deny ${name}`} onClick={() => setDenying(true)}>
            Deny
          </button>
        )}
      </div>
      {reports.slice(-reportsShownMax).map(({ reporter, reason, words, at }) => (
        <p key={reporter} className="sm">
          {reportReasons[reason]}. {words === '' ? null : <bdi>“{words}”</bdi>}{' '}
          <span className="mute">
            {nameOf(reporter)}, {when(Math.min(at, now), now)}
          </span>
        </p>
      ))}
      {denying ? <DenyDialog session={session} suspect={suspect} onClose={() => setDenying(false)} /> : null}
    </div>
  );
}

function Denials({ session, entries }: Props) {
  const { run, busy, problem } = useCommand();
  const field = useId();
  const allow = (id: string) => session.change(denyListKind, (list) => ({ entries: list.entries.filter((entry) => entry.id !== id) }));
  return (
    <section className="card stack" aria-label="Denied">
      <h2>Denied on this site</h2>
      {entries.length === 0 ? (
        <p className="mute">Nothing is denied.</p>
      ) : (
        <ul className="file-list">
          {entries.map(({ what, id, reason }) => (
            <li key={id}>
              <span className="file-name">
                {reason}{' '}
                <span className="mute sm nowrap" title={id}>
                  {kindWords[what]} {what === 'identity' ? nameOf(id) : `${id.slice(0, 12)}…`}
                </span>
              </span>
              <button type="button" className="btn ghost small" disabled={busy} onClick={() => run(() => allow(id))}>
                Allow again
              </button>
            </li>
          ))}
        </ul>
      )}
      <Problem>{problem}</Problem>
      <AddForm
        action="Deny"
        add={(entered) =>
          deny(session, { what: entered('what') as DeniedKind, id: pastedId(entered('id'), 'An id'), reason: entered('reason') })
        }
      >
        <div className="field">
          <label htmlFor={field}>Type</label>
          <select id={field} name="what">
            {deniedKinds.map((kind) => (
              <option key={kind} value={kind}>
                {kindWords[kind]}
              </option>
            ))}
          </select>
        </div>
        <Field label="ID or link" name="id" required />
        <Field label="Reason" name="reason" required maxLength={200} placeholder="everybody can read it" />
      </AddForm>
    </section>
  );
}
