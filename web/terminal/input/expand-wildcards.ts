// Expands wildcards on Windows, whose shells leave that to the program.
import { escapePath, globSync } from 'tinyglobby';

/**
 * On Windows, the sorted paths that `*` and `?` match. A word that matches nothing stays as it is,
 * as in a POSIX shell.
 */
export function expandWildcards(word: string, platform: NodeJS.Platform): string[] {
  if (platform !== 'win32' || !/[*?]/.test(word)) return [word];
  const [, folder = '', rest = ''] = /^([^*?]*\/)?(.*)$/s.exec(word.replaceAll('\\', '/'))!;
  // Brackets and braces are ordinary characters there.
  const pattern = rest.replaceAll(/[^*?/]+/g, (text) => escapePath(text));
  const matches = globSync(pattern, {
    cwd: folder || '.',
    onlyFiles: false,
    expandDirectories: false,
    caseSensitiveMatch: false,
  });
  return matches.length === 0
    ? [word]
    : matches.map((path) => folder + path.replace(/\/$/, '')).toSorted();
}
