import { useEffect, useState } from 'react';
import type { AppInfo, Apps } from '../../sdk/app-types.ts';

export function useApps(apps: Apps): readonly AppInfo[] {
  const [known, setKnown] = useState(() => apps.apps());
  useEffect(() => apps.onApps(setKnown), [apps]);
  return known;
}
