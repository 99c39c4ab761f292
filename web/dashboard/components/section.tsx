import { useLayoutEffect, useRef, type DragEventHandler, type ReactNode } from 'react';

/** A collapsible part of a form. It opens when it gets content, but only its user closes it. */
export function Section({
  title,
  hasContent,
  className,
  onDrop,
  children,
}: {
  title: ReactNode;
  hasContent: boolean;
  className: string;
  onDrop?: DragEventHandler;
  children: ReactNode;
}) {
  const section = useRef<HTMLDetailsElement>(null);
  useLayoutEffect(() => {
    if (hasContent) section.current!.open = true;
  }, [hasContent]);
  return (
    <details ref={section} className={className} onDrop={onDrop}>
      <summary>{title}</summary>
      {children}
    </details>
  );
}
