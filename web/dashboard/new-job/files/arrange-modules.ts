// Decides what opened JavaScript and TypeScript files mean for a draft's code.
import type { ModuleFile } from '../../../data/text/code/attached-source.ts';
import { loadLinker } from '../../../data/text/code/lazy-compiler.ts';
import { hasDefaultExport } from '../draft/code-validation.ts';
import { modulesOf, type Draft } from '../draft/draft.ts';

const isJson = ({ path }: ModuleFile) => /\.json$/i.test(path);
const stemOf = (path: string) => path.replace(/(?:\/index)?\.\w+$/, '').replace(/^.*\//, '');

/** Goes by the file's name alone, so that it also works on code that does not link yet. */
const seemsToImport = (importer: ModuleFile, { path }: Pick<ModuleFile, 'path'>) =>
  importer.path !== path &&
  [...importer.text.matchAll(/\b(?:from|import)\s*\(?['"](\.[^'"]*)/g)].some(
    ([, specifier]) => stemOf(specifier!).normalize() === stemOf(path).normalize(),
  );

export const isImportedBy = (draft: Draft, file: Pick<ModuleFile, 'path'>): boolean =>
  draft.runtime === 'js' && modulesOf(draft).some((each) => seemsToImport(each, file));

/**
 * Returns the draft's files after `opened` have been opened, the entry point first. Files that the
 * present code imports are added to it, or replace their earlier versions. Others replace the code.
 * `problem` says why the files do not link yet, or is ''.
 * @throws Error with a user-facing message if there is not exactly one entry point
 */
export async function arrangeModules(
  draft: Draft,
  opened: readonly ModuleFile[],
): Promise<{ readonly files: readonly ModuleFile[]; readonly problem: string }> {
  const isKnown = (file: ModuleFile) => isImportedBy(draft, file) || file.path === draft.entryPath;
  const all = opened.every(isKnown) ? updated(modulesOf(draft), opened) : withEntryFirst(opened);
  // A JSON file that nothing imports is data.
  const files = all.filter(
    (file) => !isJson(file) || all.some((each) => seemsToImport(each, file)),
  );
  const { usedModules } = await loadLinker();
  try {
    usedModules(files);
    return { files, problem: '' };
  } catch (error) {
    return { files, problem: (error as Error).message };
  }
}

/** A file that is opened alone has lost its folders. */
function updated(present: readonly ModuleFile[], opened: readonly ModuleFile[]): ModuleFile[] {
  const texts = new Map(present.map(({ path, text }) => [path, text]));
  for (const { path, text } of opened) {
    const namesakes = [...texts.keys()].filter((each) => each.endsWith(`/${path}`));
    texts.set(!texts.has(path) && namesakes.length === 1 ? namesakes[0]! : path, text);
  }
  return [...texts].map(([path, text]) => ({ path, text }));
}

/** The entry point is the module with a default export that no other imports. */
function withEntryFirst(files: readonly ModuleFile[]): ModuleFile[] {
  const entries = files.filter(
    (file) =>
      !isJson(file) &&
      hasDefaultExport(file.text) &&
      !files.some((each) => seemsToImport(each, file)),
  );
  if (entries.length === 0)
    throw new Error(
      'None of these modules has a default export. Add: export default function run(item, task) { … }',
    );
  if (entries.length > 1)
    throw new Error(
      `${entries.map(({ path }) => path).join(' and ')} both have a default function, and neither imports the other: open one of them.`,
    );
  return [...entries, ...files.filter((file) => file !== entries[0])];
}
