import type { PyodideAPI } from 'pyodide';

const systemFolder = '/usr/share/zoneinfo';

/**
 * Links /usr/share/zoneinfo to the submitter's system database, if the job's tzdata holds it
 * (lull/_shipping/time_zones.py). dateutil 2 looks for that only there, and otherwise uses older
 * rules of its own.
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
