// Keeps the working folder, where donors' files may lie, out of the search for programs.
import { delimiter, join } from 'node:path';

export function excludeWorkingFolder(env: NodeJS.ProcessEnv): void {
  // Windows looks there first, whatever the PATH says.
  env['NoDefaultCurrentDirectoryInExePath'] = '1';
  const folders = (env['PATH'] ?? '').split(delimiter).filter((path) => join(path, '.') !== '.');
  // An empty PATH means the working folder too.
  if (folders.length === 0) delete env['PATH'];
  else env['PATH'] = folders.join(delimiter);
}
