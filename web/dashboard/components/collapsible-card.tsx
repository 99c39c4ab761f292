import { useState, type ReactNode } from 'react';

/**
 * A collapsible card. Its content is mounted on first opening and stays mounted, so that typed text
 * survives. With `resets` it is unmounted on closing.
 */
export function CollapsibleCard({
  title,
  note,
  resets = false,
  children,
}: {
  title: string;
  note: string;
  resets?: boolean;
  children: ReactNode;
}) {
  const [opened, setOpened] = useState(false);
  return (
    <details
      className="card fold"
      onToggle={({ currentTarget }) => setOpened(currentTarget.open || !resets)}
    >
      <summary>
        {title} <span className="mute">{note}</span>
      </summary>
      {opened ? <div className="stack">{children}</div> : null}
    </details>
  );
}
