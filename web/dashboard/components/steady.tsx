// Containers for live content, which keep it from moving the controls that the user reaches for.
import { useEffect, useRef, useState, type ReactNode } from 'react';

/**
 * Never gets shorter at the same width, so that what follows does not jump back and forth. Its
 * class should reserve the usual height with `min-height`.
 */
export function Steady({ className, children }: { className: string; children: ReactNode }) {
  const content = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const inner = content.current!;
    const outer = inner.parentElement!;
    let largest = { width: 0, height: 0 };
    const observer = new ResizeObserver(() => {
      const { width, height } = inner.getBoundingClientRect();
      if (width !== largest.width || height > largest.height) largest = { width, height };
      outer.style.minHeight = `${largest.height}px`;
    });
    observer.observe(inner);
    return () => observer.disconnect();
  }, []);
  return (
    <div>
      <div ref={content} className={className}>
        {children}
      </div>
    </div>
  );
}

/** Keeps its children as they were when the pointer arrived, until it leaves or clicks. */
export function HeldUnderPointer({ children }: { children: ReactNode }) {
  const [held, setHeld] = useState<ReactNode>();
  const release = () => setHeld(undefined);
  return (
    <div
      role="presentation"
      className="held"
      onPointerEnter={() => setHeld(children)}
      onPointerLeave={release}
      onClick={release}
    >
      {held ?? children}
    </div>
  );
}
