import type { PyodideAPI } from 'pyodide';

const systemFolder = '/usr/share/zoneinfo';

/**
 * A job's tzdata may hold the submitter's system database (lull/_shipping/system_zones.py). dateutil
 * looks for that only in its usual place, and else takes older rules of its own.
 */
export function linkSystemZones({ FS }: PyodideAPI, sitePackages: string): void {
  const exists = (path: string) => FS.analyzePath(path).exists;
  if (!exists(`${sitePackages}/tzdata/system`) || exists(systemFolder)) return;
  FS.mkdirTree('/usr/share');
  FS.symlink(`${sitePackages}/tzdata/zoneinfo`, systemFolder);
}
