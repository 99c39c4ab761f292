import { useState } from 'react';
import { defaultRuntime, type Runtime } from '../../../protocol/jobs/runtimes.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Job } from '../../../client/api/types.ts';
import { CodeText } from '../../components/code-text.tsx';
import { JobCode } from '../../components/job-code.tsx';
import { Skeleton } from '../../components/widgets.tsx';
import { formatMultiline } from '../../../data/text/format.ts';

const titles: Readonly<Record<Runtime, string>> = {
  js: 'Code and arguments',
  python: 'Python code and arguments',
  wasi: 'Command and programs',
};

/** The job's code and arguments, which are fetched once the card is opened. */
export function SourceCard({ job, summary }: { job: Job; summary: JobSummary | undefined }) {
  const [isOpen, setIsOpen] = useState(false);
  const { args } = job;
  return (
    <details className="card fold" onToggle={(event) => setIsOpen(event.currentTarget.open)}>
      <summary>{titles[summary?.manifest.runtime ?? defaultRuntime]}</summary>
      {!isOpen || summary === undefined ? (
        <Skeleton lines={5} label="The code is being fetched" />
      ) : (
        <div className="stack">
          <JobCode key={summary.id} job={summary} />
          {args === null || args === undefined ? null : (
            <>
              <h3>Arguments</h3>
              <CodeText label="Arguments" text={formatMultiline(args)} />
            </>
          )}
        </div>
      )}
    </details>
  );
}
