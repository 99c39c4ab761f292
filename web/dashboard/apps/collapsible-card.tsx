import { useState, type ReactNode } from 'react';

/**
 * A collapsible card. Its content is mounted on first opening and stays mounted, so that typed text
 * survives.
 */
export function CollapsibleCard({
  title,
  note,
  children,
}: {
  title: string;
  note: string;
  children: ReactNode;
}) {
  const [opened, setOpened] = useState(false);
  return (
    <details className="card fold" onToggle={() => setOpened(true)}>
      <summary>
        {title} <span className="mute">{note}</span>
      </summary>
      {opened ? <div className="stack">{children}</div> : null}
    </details>
  );
}
