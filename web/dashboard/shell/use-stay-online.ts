import { useEffect } from 'react';
import { leaseMs } from '../../protocol/contracts/dormancy.ts';
import { useDeps, useSnapshot } from './deps.ts';

/** For a view that is watched without being touched: while it is visible, the tab stays online. */
export function useStayOnline(isLive = true): void {
  const { network } = useDeps();
  const hasKernel = useSnapshot(({ group }) => group !== null);
  useEffect(() => {
    if (!isLive || !hasKernel) return undefined;
    const timer = setInterval(() => {
      if (!document.hidden) network.stayOnline();
    }, leaseMs.attention / 3);
    return () => clearInterval(timer);
  }, [network, isLive, hasKernel]);
}
