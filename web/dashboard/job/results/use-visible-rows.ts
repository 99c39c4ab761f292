// Computes the visible rows of a virtualised list whose rows all have the same height.
import { useLayoutEffect, useState, type RefObject } from 'react';

/** Extra rows rendered above and below the viewport, so that scrolling shows no gap. */
const overscan = 8;

export function useVisibleRows(
  scroller: RefObject<HTMLElement | null>,
  count: number,
  rowPx: number,
): number[] {
  const [{ top, height }, setViewport] = useState({ top: 0, height: 0 });
  useLayoutEffect(() => {
    const element = scroller.current!;
    const measure = () => setViewport({ top: element.scrollTop, height: element.clientHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    element.addEventListener('scroll', measure, { passive: true });
    return () => {
      observer.disconnect();
      element.removeEventListener('scroll', measure);
    };
  }, [scroller]);
  const first = Math.max(0, Math.floor(top / rowPx) - overscan);
  const end = Math.min(count, Math.ceil((top + height) / rowPx) + overscan);
  return Array.from({ length: Math.max(0, end - first) }, (_, i) => first + i);
}
