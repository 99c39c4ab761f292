// Reads a past release's files from git, and finds where they are today.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../..', import.meta.url));

const git = (...args: string[]): Buffer =>
  execFileSync('git', ['-c', 'core.quotePath=off', ...args], { cwd: root, maxBuffer: 256 << 20 });
const linesOf = (...args: string[]): string[] =>
  String(git(...args))
    .split('\n')
    .filter(Boolean);

/** Lists today's files, including those that are not committed yet. */
export const currentFiles = (): string[] =>
  linesOf('ls-files', '--cached', '--others', '--exclude-standard').filter((path) =>
    existsSync(join(root, path)),
  );

export class PastTree {
  #renames: string[][] | undefined;

  constructor(readonly commit: string) {}

  files(pattern: RegExp): string[] {
    return linesOf('ls-tree', '-r', '--name-only', this.commit).filter((path) =>
      pattern.test(path),
    );
  }

  read(path: string): Buffer {
    return git('show', `${this.commit}:${path}`);
  }

  /** Returns today's text of a past file, or '' if the file has been deleted. */
  currentText(path: string): string {
    const current = this.currentPath(path);
    return current === undefined ? '' : readFileSync(join(root, current), 'utf8');
  }

  /**
   * Finds where a past file is today. It follows each commit's renames, because over a whole
   * release files change too much to be recognised.
   */
  currentPath(path: string): string | undefined {
    if (existsSync(join(root, path))) return path;
    this.#renames ??= linesOf(
      ...'log --reverse --topo-order -M -l0 --diff-filter=R --name-status --format='.split(' '),
      `${this.commit}..HEAD`,
    ).map((line) => line.split('\t'));
    const moved = this.#renames.reduce((now, [, from, to]) => (from === now ? to! : now), path);
    return existsSync(join(root, moved)) ? moved : undefined;
  }
}
