import { useState, type ReactNode } from 'react';
import type { Overview } from '../../../client/api/types.ts';
import { plural } from '../../../data/text/format.ts';
import { useLabelOf } from '../../shell/use-label-of.ts';

const namedMax = 3;

/** 'by quiet-otter, merry-finch and 3 others'. */
function Donors({ contributors }: Pick<Overview, 'contributors'>): string {
  const labelOf = useLabelOf();
  const names = contributors.slice(0, namedMax).map(({ identity }) => labelOf(identity));
  const others = contributors.length - names.length;
  if (others > 0) names.push(plural(others, 'other'));
  return names.length === 0
    ? ''
    : `by ${names.length === 1 ? names[0]! : `${names.slice(0, -1).join(', ')} and ${names.at(-1)!}`}`;
}

/**
 * The item grid and donors of a finished job. They are rarely needed, and the donors' states make
 * other tabs report, so nothing is drawn until it is opened.
 */
export function RunDetails({ overview, children }: { overview: Overview; children: ReactNode }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details className="card fold" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        Run details{' '}
        <span className="mute">
          {overview.unattributed === undefined ? (
            <Donors contributors={overview.contributors} />
          ) : null}
        </span>
      </summary>
      {isOpen ? <div className="job-middle bare">{children}</div> : null}
    </details>
  );
}
