import type { PyodideAPI } from 'pyodide';

const systemFolder = '/usr/share/zoneinfo';

/**
 * A job's tzdata may also hold the submitter's system database (lull/_shipping/time_zones.py).
 * dateutil 2 looks for that only in its usual place, and else takes older rules of its own.
 */
export function linkSystemZones(python: PyodideAPI, sitePackages: string): void {
  const { FS } = python;
  const database = `${sitePackages}/tzdata/system`;
  if (!FS.analyzePath(database).exists || FS.analyzePath(systemFolder).exists) return;
  FS.mkdirTree('/usr/share');
  FS.symlink(database, systemFolder);
  // The submitter's `zoneinfo` may have other rules, as in conda. Those are the package's.
  python.runPython('__import__("os").environ["PYTHONTZPATH"] = ""');
}
