import { useEffect, useState } from 'react';
import { useSnapshot } from './deps.ts';

/** The skew-corrected wall clock, updated twice a minute: for times shown in minutes or days. */
export function useWallClock(): number {
  const [now, setNow] = useState(() => Date.now());
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 30_000);
    return () => clearInterval(timer);
  }, []);
  return now - useSnapshot((snapshot) => snapshot.clockAheadMs);
}
