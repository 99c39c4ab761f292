import { useState, type ReactNode } from 'react';

/** Its content is made when it is first opened, and then keeps what was typed. */
export function Fold({ title, note, children }: { title: string; note: string; children: ReactNode }) {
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
