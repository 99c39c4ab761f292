// Sorts opened or dropped files into code, programs, packages, input and shared files.
import { runtimeOfFile, type Runtime } from '../../../client/api/runtimes.ts';
import { textIn } from '../../../data/text/split-lines.ts';
import type { PickedFile } from '../../components/choose-files.tsx';
import { arrangeModules, isImportedBy } from './arrange-modules.ts';
import { otherLanguageError } from './other-languages.ts';
import { inputFromFiles } from './input-from-files.ts';
import type { Draft } from '../draft/draft.ts';
import { draftFileOf, withFiles, type DraftFile } from '../draft/draft-files.ts';
import { isSystemPath } from './dropped-files.ts';
import { isUntouched } from '../draft/input-draft.ts';
import { codeOfNotebook } from './notebook-to-python.ts';
import { hasDefaultExport, pythonError } from '../draft/code-validation.ts';

export interface ImportedFiles {
  readonly change: Partial<Draft>;
  /** A message on how the files were used. */
  readonly message: string;
}

const isModule = ({ path }: PickedFile) => runtimeOfFile(path) === 'js';
const isPython = ({ path }: PickedFile) => runtimeOfFile(path) === 'python';
const isJson = ({ path }: PickedFile) => /\.json$/i.test(path);
const isNotebook = ({ path }: PickedFile) => /\.ipynb$/i.test(path);
const isProgram = ({ path }: PickedFile) => /\.wasm$/i.test(path);
const isWheel = ({ path }: PickedFile) => /\.whl$/i.test(path);

/** @throws Error with a user-facing message if the files cannot be used */
export async function importFiles(
  draft: Draft,
  chosen: readonly PickedFile[],
): Promise<ImportedFiles> {
  const { root, picked } = splitRoot(chosen.filter(({ path }) => !isSystemPath(path)));
  if (picked.length === 0) throw new Error('The selection contains no usable files.');
  const code = await codeIn(draft, picked);
  // A program may be an interpreter, which reads its scripts as shared files.
  if (code.runtime === null && draft.runtime !== 'wasi' && !picked.some(isProgram))
    refuseOtherLanguages(picked);
  const rest = without(picked, code.used);
  const roleOf = (each: PickedFile) =>
    isProgram(each) && code.runtime === null ? 'program' : isWheel(each) ? 'package' : 'data';
  const hasCode = code.runtime !== null || rest.some((each) => roleOf(each) === 'program');
  const input = hasCode
    ? await inputIn(
        draft,
        rest,
        roleOf,
        [code.text, ...(code.linked?.modules ?? []).map(({ text }) => text)].join('\n'),
      )
    : null;
  const shared = without(rest, input?.used);
  // A folder without code, such as a model, keeps its name, by which the code finds it.
  const folder = hasCode ? '' : root;
  const added = await Promise.all(
    shared.map((each) => draftFileOf(roleOf(each), folder + each.path, each.file)),
  );
  const programs = added.filter(({ role }) => role === 'program');
  const runtime: Runtime =
    code.runtime ?? (programs.length > 0 ? 'wasi' : rest.some(isWheel) ? 'python' : draft.runtime);
  const text =
    code.text ??
    (draft.code[runtime].trim() === '' && programs[0]
      ? `${programs[0].path} {}`
      : draft.code[runtime]);
  const main = code.name ?? programs[0]?.path;
  return {
    change: {
      runtime,
      code: { ...draft.code, [runtime]: text },
      ...code.linked,
      files: withFiles(draft.files, added),
      ...input?.change,
      ...(draft.name === '' &&
        main !== undefined && { name: main.replace(/^.*\//, '').replace(/\.\w+$/, '') }),
    },
    message: [code.message, input?.message ?? '', describeSharedFiles(added)]
      .filter((each) => each !== '')
      .join(' '),
  };
}

function refuseOtherLanguages(picked: readonly PickedFile[]): void {
  const error = picked.map(({ path }) => otherLanguageError(path)).find(Boolean);
  if (error !== undefined) throw new Error(error);
}

function without(picked: readonly PickedFile[], used: readonly PickedFile[] = []): PickedFile[] {
  const taken = new Set(used);
  return picked.filter((each) => !taken.has(each));
}

/**
 * Data files that the code does not mention become the input, if they are one table or several
 * files of one type. null if the draft already has an input.
 */
async function inputIn(
  draft: Draft,
  picked: readonly PickedFile[],
  roleOf: (each: PickedFile) => DraftFile['role'],
  code: string,
) {
  const used = picked.filter(
    (each) => roleOf(each) === 'data' && !isPython(each) && !code.includes(each.file.name),
  );
  const [first] = used;
  const isOneKind =
    new Set(used.map(({ path }) => path.replace(/^.*\./, '').toLowerCase())).size === 1;
  if (
    first === undefined ||
    !isOneKind ||
    !isUntouched(draft) ||
    (used.length === 1 && !/\.(?:csv|tsv|tab|xlsx|xlsm|xls)$/i.test(first.path))
  )
    return null;
  const message =
    used.length === 1
      ? `Each row of ${first.path} is an item.`
      : `Each of the ${used.length} other files is an item.`;
  return { used, change: await inputFromFiles(draft, used), message };
}

interface CodeFound {
  readonly runtime: Runtime | null;
  readonly text: string | null;
  readonly linked?: Pick<Draft, 'entryPath' | 'modules'>;
  readonly name: string | undefined;
  readonly used: readonly PickedFile[];
  readonly message: string;
}

async function codeIn(draft: Draft, picked: readonly PickedFile[]): Promise<CodeFound> {
  const notebook = picked.find(isNotebook);
  if (notebook !== undefined) {
    const { code: text, omitted } = codeOfNotebook(await textOf(notebook));
    let message = `Loaded the code cells of ${notebook.path}.`;
    if (omitted.length > 0)
      message += ` Commented out ${omitted.join(', ')}, which only Jupyter can run: check that the results do not depend on that.`;
    if (pythonError(text) !== null)
      message += ' Put the work for one item into a function run(item, task).';
    return { runtime: 'python', text, name: notebook.path, used: [notebook], message };
  }
  const scripts = await Promise.all(
    picked.filter(isPython).map(async (each) => ({ each, text: await textOf(each) })),
  );
  if (scripts.length > 0) {
    // The other scripts are modules that it imports, and become shared files.
    const main = scripts.find(({ text }) => pythonError(text) === null) ?? scripts[0]!;
    return {
      runtime: 'python',
      text: main.text,
      name: main.each.path,
      used: [main.each],
      message: `Loaded the code from ${main.each.path}.`,
    };
  }
  const jsModules = picked.filter(
    (each) => isModule(each) || (isJson(each) && isImportedBy(draft, each)),
  );
  // A folder of data may have very many JSON files, which only code can import.
  const modules = (jsModules.length > 0 ? picked : []).filter(
    (each) => isModule(each) || isJson(each),
  );
  const texts = await Promise.all(
    modules.map(async (each) => ({ path: each.path, text: await textOf(each) })),
  );
  // Compilers emit a loader script beside a program, which is not needed here.
  if (
    jsModules.length === 0 ||
    (picked.some(isProgram) && !texts.some(({ text }) => hasDefaultExport(text)))
  )
    return { runtime: null, text: null, name: undefined, used: jsModules, message: '' };
  const { files, unused } = arrangeModules(draft, texts);
  const [entry, ...others] = files;
  const used = modules.filter(
    (each) => jsModules.includes(each) || files.some(({ path }) => path === each.path),
  );
  const paths = few(used.map(({ path }) => path));
  const hasEntry = texts.some(({ path }) => path === entry!.path);
  return {
    runtime: 'js',
    text: entry!.text,
    linked: { entryPath: entry!.path, modules: others },
    name: hasEntry ? entry!.path : undefined,
    used,
    message:
      unused[0] !== undefined
        ? `Added ${paths} beside your code, which can import from './${unused[0].path}'.`
        : hasEntry
          ? `Loaded the code from ${paths}.`
          : `Loaded ${paths} beside your code.`,
  };
}

const few = (paths: readonly string[]) =>
  paths.length > 3 ? `${paths.length} files` : paths.join(', ');

function describeSharedFiles(added: readonly DraftFile[]): string {
  const names = (role: DraftFile['role']) =>
    added.filter((file) => file.role === role).map(({ path }) => path);
  const data = names('data');
  return data.length === 0 ? '' : `Every item can read ${few(data)}.`;
}

async function textOf({ path, file }: PickedFile): Promise<string> {
  try {
    return textIn(new Uint8Array(await file.arrayBuffer()));
  } catch (error) {
    throw new Error(
      `${path} cannot be read. ${error instanceof Error ? error.message : ''}`.trim(),
    );
  }
}

/**
 * A folder with code becomes the working directory: `sim/data/a.csv` in the folder `sim` is
 * `data/a.csv`.
 */
function splitRoot(picked: readonly PickedFile[]): { root: string; picked: readonly PickedFile[] } {
  const root = /^[^/]+\//.exec(picked[0]?.path ?? '')?.[0];
  return root !== undefined && picked.every(({ path }) => path.startsWith(root))
    ? { root, picked: picked.map((each) => ({ ...each, path: each.path.slice(root.length) })) }
    : { root: '', picked };
}
