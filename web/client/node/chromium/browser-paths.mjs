// Lists the paths at which a Chromium-based browser may be installed.
import { posix, win32 } from 'node:path';

/**
 * In order of preference. Edge comes last, because Windows has it whether or not its user wants it.
 * @param {NodeJS.Platform} platform
 * @param {Readonly<Record<string, string | undefined>>} env
 * @returns {string[]}
 */
export function browserPaths(platform, env) {
  const { join, delimiter, isAbsolute } = platform === 'win32' ? win32 : posix;
  /** Relative folders are left out: they would run whatever lies in the current one.
   * @param {readonly (string | undefined)[]} folders @param {readonly string[]} names */
  const within = (folders, names) =>
    names.flatMap((name) =>
      folders.flatMap((folder) =>
        folder !== undefined && isAbsolute(folder) ? [join(folder, name)] : [],
      ),
    );
  const path = (env['PATH'] ?? '').split(delimiter);

  if (platform === 'win32') {
    const folders = [
      env['ProgramFiles'] ?? 'C:\\Program Files',
      env['ProgramFiles(x86)'] ?? 'C:\\Program Files (x86)',
      env['LOCALAPPDATA'],
    ];
    return [
      ...within(folders, [
        'Google/Chrome/Application/chrome.exe',
        'Chromium/Application/chrome.exe',
      ]),
      ...within(path, ['chrome.exe', 'chromium.exe']),
      ...within(folders, ['Microsoft/Edge/Application/msedge.exe']),
      ...within(path, ['msedge.exe']),
    ];
  }
  const apps = ['Google Chrome', 'Chromium', 'Microsoft Edge'].map(
    (name) => `${name}.app/Contents/MacOS/${name}`,
  );
  const commands = [
    'chromium',
    'chromium-browser',
    'google-chrome',
    'google-chrome-stable',
    'microsoft-edge',
    'microsoft-edge-stable',
  ];
  return [
    ...(platform === 'darwin'
      ? within(['/Applications', join(env['HOME'] ?? '', 'Applications')], apps)
      : []),
    ...within(['/usr/bin', ...path, '/snap/bin'], commands),
  ];
}
