import { useEffect, useState } from 'react';
import type { AppInfo, Apps } from '../../client/api/app-types.ts';

export function useApps(apps: Apps): readonly AppInfo[] {
  const [list, setList] = useState(() => apps.apps());
  useEffect(() => apps.onApps(setList), [apps]);
  return list;
}
