// Reads what Python items report about files (web/python/lull/_protocol/notices.py).
import { existsSync } from 'node:fs';

const missingNotice =
  'Lull: donors see only the files in shared= or --shared. The code looked for ';

/** False for a notice about a file that is missing on this machine too. */
export function appliesHere(line: string): boolean {
  if (!line.startsWith(missingNotice)) return true;
  const path = line.slice(missingNotice.length);
  // On Windows, a donor's path could name a server of its choice.
  return !(process.platform === 'win32' && /^[/\\]/.test(path)) && existsSync(path);
}
