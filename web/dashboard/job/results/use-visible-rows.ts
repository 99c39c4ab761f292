// Computes the visible rows of a virtualised list whose rows all have the same height.
import { useCallback, useState, type RefCallback } from 'react';

/** Extra rows rendered above and below the viewport, so that scrolling shows no gap. */
const overscan = 8;

/** Returns the row indices, and a ref for the scrolling element. */
export function useVisibleRows(
  count: number,
  rowPx: number,
): [rows: number[], scroller: RefCallback<HTMLElement>] {
  const [{ top, height }, setViewport] = useState({ top: 0, height: 0 });
  const scroller = useCallback((element: HTMLElement) => {
    const measure = () => setViewport({ top: element.scrollTop, height: element.clientHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    element.addEventListener('scroll', measure, { passive: true });
    return () => {
      observer.disconnect();
      element.removeEventListener('scroll', measure);
    };
  }, []);
  const first = Math.max(0, Math.floor(top / rowPx) - overscan);
  const end = Math.min(count, Math.ceil((top + height) / rowPx) + overscan);
  return [Array.from({ length: Math.max(0, end - first) }, (_, i) => first + i), scroller];
}
