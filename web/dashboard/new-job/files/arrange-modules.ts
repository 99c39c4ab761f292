// Decides what opened JavaScript and TypeScript files mean for a draft's code.
import type { ModuleFile } from '../../../data/text/code/attached-source.ts';
import { hasDefaultExport, parsedCharsMax } from '../draft/code-validation.ts';
import { emptyDraft, entryPathOf, modulesOf, type Draft } from '../draft/draft.ts';

const isJson = ({ path }: Pick<ModuleFile, 'path'>) => /\.json$/i.test(path);
const stemOf = (path: string) =>
  path
    .replace(/(?:\/index)?\.\w+$/, '')
    .replace(/^.*\//, '')
    .normalize();

const specifiersIn = ({ text }: ModuleFile) =>
  [...text.matchAll(/\b(?:from|import|require)\s*\(?['"]([^'"\n]*)/g)].map(([, name]) => name!);

/** Goes by the file's name alone, so that it also works on code that has errors. */
const seemsToImport = (importer: ModuleFile, { path }: Pick<ModuleFile, 'path'>) =>
  importer.path !== path &&
  specifiersIn(importer).some((name) => name.startsWith('.') && stemOf(name) === stemOf(path));

export const isImportedBy = (draft: Draft, file: Pick<ModuleFile, 'path'>): boolean =>
  draft.runtime === 'js' && modulesOf(draft).some((each) => seemsToImport(each, file));

/** A library may have a default export too, but must not replace the script that needs it. */
function isLibraryFor(draft: Draft, { path, text }: ModuleFile): boolean {
  const [script] = modulesOf(draft);
  if (!hasDefaultExport(text)) return true;
  if (script.text === emptyDraft.code.js || script.text.length > parsedCharsMax) return false;
  const packageName = stemOf(path).split('.', 1)[0]!;
  return text.length > parsedCharsMax || specifiersIn(script).includes(packageName);
}

/**
 * Returns the draft's files after `opened` have been opened, the entry point first. Libraries, and
 * files that the present code imports, are added to it or replace their earlier versions. Others
 * replace the code. `unused` are those that were added although nothing imports them yet.
 * @throws Error with a user-facing message if there are several entry points
 */
export function arrangeModules(
  draft: Draft,
  opened: readonly ModuleFile[],
): { readonly files: readonly ModuleFile[]; readonly unused: readonly ModuleFile[] } {
  const others = opened.filter(
    (file) => !isJson(file) && !isImportedBy(draft, file) && file.path !== entryPathOf(draft),
  );
  const replacesScript = opened.some(({ path }) => path === entryPathOf(draft));
  const keepsEntry = others.every((file) => isLibraryFor(draft, file));
  const all = keepsEntry ? updated(modulesOf(draft), opened) : withEntryFirst(opened);
  const isImported = (file: ModuleFile) => all.some((each) => seemsToImport(each, file));
  return {
    // A JSON file that nothing imports is data.
    files: all.filter((file) => !isJson(file) || isImported(file)),
    unused: keepsEntry && !replacesScript ? others.filter((file) => !isImported(file)) : [],
  };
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
      'Each of these modules is imported by another. Add one that has: export default function run(item, task) { … }',
    );
  if (entries.length > 1)
    throw new Error(
      `${entries.map(({ path }) => path).join(' and ')} both have a default function, and neither imports the other: open one of them.`,
    );
  return [...entries, ...files.filter((file) => file !== entries[0])];
}
