import { useCallback } from 'react';
import type { Job } from '../../client/api/types.ts';
import { usePolled } from '../shell/use-polled.ts';
import { count } from '../../data/text/format.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { useLabelOf } from '../shell/use-label-of.ts';

const shownMax = 5;

/** Lists the findings about a job or app; renders nothing if there are none. */
export function AnomaliesCard({
  of,
  everyMs = 2_000,
}: {
  of: Pick<Job, 'findings'>;
  everyMs?: number;
}) {
  const load = useCallback(() => of.findings(), [of]);
  const findings = usePolled(load, everyMs).value ?? [];
  const labelOf = useLabelOf();
  if (findings.length === 0) return null;
  return (
    <section className="card stack" aria-label="Anomalies">
      <h2>Anomalies</h2>
      {findings.slice(0, shownMax).map(({ sentence, donor }) => (
        <p key={sentence}>
          {donor === null ? sentence : sentence.replace(nameOf(donor), () => labelOf(donor))}
        </p>
      ))}
      {findings.length <= shownMax ? null : (
        <p className="mute sm">And {count(findings.length - shownMax)} more, which deviate less.</p>
      )}
    </section>
  );
}
