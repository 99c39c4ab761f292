// Compares what a compiled program did with files on a donor with this machine's disk. The report
// comes from a stranger, so no file's content is read, and the verdict must stay on this machine.
import { readdirSync, statSync, type Dirent } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import * as v from 'valibot';
import type { ItemFile } from '../../data/values/wasi/expand-command.ts';
import { isHiddenName, missingFilesMax } from '../../data/values/wasi/file-access.ts';
import { sharedFoldersMax } from '../../protocol/limits.ts';
import type { Result } from '../api/types.ts';

const pathSchema = v.pipe(v.string(), v.maxLength(8_192));
const pathsSchema = (max: number) => v.pipe(v.array(pathSchema), v.maxLength(max));
const fileAccessSchema = v.object({
  missing: pathsSchema(missingFilesMax),
  listed: v.pipe(
    v.array(v.tuple([pathSchema, v.union([v.array(v.string()), v.number()])])),
    v.maxLength(sharedFoldersMax),
  ),
  removed: v.array(pathSchema),
});

/** Runtimes probe the first of these on every start, and a look into the last contacts a server. */
const systemPath = /^\/(?:dev|etc|lib\w*|proc|s?bin|sys|usr|afs|net|Network)(?:\/|$)/i;

/** An item's command as a shell on this machine would run it. */
export interface LocalCommand {
  readonly words: readonly string[];
  readonly files: readonly Pick<ItemFile, 'name' | 'path'>[];
}

export class FileAccessCheck {
  /** Each folder is listed once, so that the outputs of a run do not count as its inputs. */
  readonly #names = new Map<string, readonly string[]>();

  /** `optionFor` spells the option that shares a local path under a name. */
  constructor(private readonly optionFor: (path: string, name: string) => string) {}

  /**
   * Says why the item's result may differ from that of a run here, if it may. Without `command`,
   * the item's own files did not come from this disk.
   */
  problemOf(report: unknown, command?: LocalCommand): string | undefined {
    const parsed = v.safeParse(fileAccessSchema, report);
    if (!parsed.success) return "The donor's report on the program's files is invalid.";
    const { missing, listed, removed } = parsed.output;
    const placesOf = placeFinder(command ?? { words: [], files: [] });
    for (const name of missing) {
      const [path] = placesOf(name);
      if (path !== undefined)
        return `The program looked for ${path}, which donors did not get. If it is an input, add ${this.#remedy(path, name)}. If it is an output, move it away, or write to the folder "out".`;
    }
    for (const [name, seen] of listed)
      for (const path of name === '.' && command === undefined ? [] : placesOf(name)) {
        const lacking = this.#lackOf(path, seen);
        if (lacking !== undefined)
          return `The program listed the folder "${path}", but donors did not get ${lacking}. Add ${this.#remedy(path, name)} to send it all.`;
      }
    for (const name of removed) {
      const path = command?.files.find((file) => file.name === name)?.path ?? placesOf(name)[0];
      if (path !== undefined && statOf(path) !== undefined)
        return `The program removed or renamed ${path}, but donors may not do that to your files. Make it keep its input, and remove that yourself.`;
    }
    return undefined;
  }

  #remedy(path: string, name: string): string {
    return this.optionFor(path, name.replace(/^(?:\.\.(?:\/|$))+/, '') || '.');
  }

  #lackOf(folder: string, seen: readonly string[] | number): string | undefined {
    const names = this.#names.get(folder) ?? namesIn(folder);
    this.#names.set(folder, names);
    if (typeof seen === 'number') return names.length > seen ? 'all of its files' : undefined;
    const known = new Set(seen);
    const lacking = names.find((name) => !known.has(name));
    return lacking && join(folder, lacking);
  }
}

/** Takes the donor's report out of a command's value. */
export function splitFileAccess(value: unknown): [value: unknown, report: unknown] {
  if (typeof value !== 'object' || value === null || !('fileAccess' in value))
    return [value, undefined];
  const { fileAccess, ...rest } = value;
  return [rest, fileAccess];
}

/** Turns a result into a failure that only this machine knows of. */
export function asFileFailure(
  result: Extract<Result, { value: unknown }>,
  message: string,
): Result {
  const { value: _, ...details } = result;
  return { ...details, error: { name: 'FileError', message, stack: '', input: undefined } };
}

/**
 * Returns a function that finds what a donor's path may stand for here. On a donor, the working
 * folder, its parents, the root and the folders of the item's files are all one folder.
 */
function placeFinder({ words, files }: LocalCommand): (name: string) => string[] {
  const beside = files.map(({ path }) => dirname(path));
  const parents = words.flatMap((word) => /(?<=^|=)(?:\.\.\/)+/.exec(word) ?? []);
  const bases = [...new Set(['.', ...beside, ...parents])];
  const ownFolders = ['.', ...beside].map((base) => resolve(base) + sep);
  const isOwn = (path: string) => ownFolders.some((own) => own !== '//' && path.startsWith(own));
  return (name) => {
    // On Windows these could name a drive or a server.
    if (name.includes('\0') || (sep === '\\' && /^\/|[\\:]/.test(name))) return [];
    const mayBeAbsolute = name.includes('/') || words.includes(`/${name}`);
    return [...bases, ...(mayBeAbsolute ? ['/'] : [])]
      .map((base) => join(base, name))
      .filter((path) => isOwn(resolve(path) + sep) || !systemPath.test(resolve(path)))
      .filter((path) => statOf(path) !== undefined);
  };
}

/** Leaves out what sharing does: hidden files and empty folders. */
const namesIn = (folder: string): string[] =>
  entriesIn(folder).flatMap((entry) => (isShareable(folder, entry) ? [entry.name] : []));

function isShareable(folder: string, entry: Dirent): boolean {
  if (isHiddenName(entry.name)) return false;
  const path = join(folder, entry.name);
  return !entry.isDirectory() || entriesIn(path).some((inner) => isShareable(path, inner));
}

function entriesIn(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch {
    return [];
  }
}

function statOf(path: string) {
  try {
    return statSync(path, { throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}
