// Which rows of a long list are in sight. All have one height, so this is a division, however many there are.
import { useCallback, useState, type RefCallback } from 'react';

/** Drawn above and below what is in sight, so that scrolling shows no gap. */
const overscan = 8;

/** The rows' numbers, and a ref for the element that scrolls. */
export function useRowsInSight(count: number, rowPx: number): [rows: number[], scroller: RefCallback<HTMLElement>] {
  const [{ top, height }, setSight] = useState({ top: 0, height: 0 });
  const scroller = useCallback((element: HTMLElement) => {
    const look = () => setSight({ top: element.scrollTop, height: element.clientHeight });
    const observer = new ResizeObserver(look);
    observer.observe(element);
    element.addEventListener('scroll', look, { passive: true });
    return () => {
      observer.disconnect();
      element.removeEventListener('scroll', look);
    };
  }, []);
  const first = Math.max(0, Math.floor(top / rowPx) - overscan);
  const end = Math.min(count, Math.ceil((top + height) / rowPx) + overscan);
  return [Array.from({ length: Math.max(0, end - first) }, (_, i) => first + i), scroller];
}
