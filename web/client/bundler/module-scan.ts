// What a module's syntax tree says about the files and scripts that it loads at run time.
import { cdnFilesOf, cdnHosts, type CdnFile } from './cdn-files.ts';
import { host } from './host.ts';
import {
  filesBeside,
  jobPathOf,
  locationEdits,
  readsFiles,
  testsForNode,
  usesOwnFolder,
} from './node-paths.ts';
import { isInNodeModules } from './packages.ts';
import { mayResolveNames, resolveNames } from './resolved-names.ts';
import { nameOf, nodesOf, parse, stringOf, type AnyNode, type Edit } from './syntax.ts';

export interface ModuleScan {
  readonly cdnFiles: readonly CdnFile[];
  readonly filesToRead: readonly string[];
  /** The texts of the Workers that it starts from Blobs. */
  readonly inlineScripts: readonly string[];
  readonly usesFs: boolean;
  readonly readsSynchronously: boolean;
  readonly edits: readonly Edit[];
  /** Make `import()` of a computed address load a bundled script. */
  readonly importEdits: readonly Edit[];
}

const mayComputeImport = /\bimport\s*\(\s*(?!["'][^"']*["']\s*\))/;

export async function scanModule(code: string, file: string, entry: string): Promise<ModuleScan> {
  // Parsing is slow, and most modules do none of this.
  let parsed: AnyNode | undefined;
  const program = () => (parsed ??= parse(code, file));
  const usesFs = readsFiles(code);
  const isOwn = !isInNodeModules(file);
  const isLocated = usesFs || (isOwn && usesOwnFolder(code));
  const beside = usesFs ? await filesBeside(program(), file) : [];
  const resolves = mayResolveNames(code) && (isOwn || !testsForNode.test(code));
  const resolved = resolves ? await resolveNames(program(), file, entry) : { files: [], edits: [] };
  const located = isLocated ? locationEdits(program(), code, jobPathOf(file, entry)) : [];
  const startsBlobs = code.includes('createObjectURL') && code.includes('Worker');
  return {
    cdnFiles: cdnHosts.test(code) ? await cdnFilesOf(program(), file) : [],
    filesToRead: [...beside, ...resolved.files],
    inlineScripts: startsBlobs ? inlineScriptsOf(program()) : [],
    usesFs,
    readsSynchronously:
      usesFs && /\bread(?:File)?Sync\b/.test(code) && (isOwn || beside.length === 0),
    edits: [...located, ...resolved.edits],
    importEdits: mayComputeImport.test(code) ? importEditsOf(program()) : [],
  };
}

function importEditsOf(program: AnyNode): Edit[] {
  return [...nodesOf(program)]
    .filter(([node]) => node.type === 'ImportExpression' && stringOf(node.source) === undefined)
    .map(([{ start }]) => ({ start, end: start + 'import'.length, text: 'lull$load' }));
}

/** The constant texts in `new Blob([text])` that handle messages. */
function inlineScriptsOf(program: AnyNode): string[] {
  const nodes = [...nodesOf(program)].map(([node]) => node);
  const constants = new Map<string, string>();
  for (const node of nodes) {
    const text = node.type === 'VariableDeclarator' ? stringOf(node.init) : undefined;
    if (text !== undefined && 'id' in node) constants.set(nameOf(node.id), text);
  }
  return nodes.flatMap((node) => {
    if (node.type !== 'NewExpression' || nameOf(node.callee) !== 'Blob') return [];
    const [list] = node.arguments;
    if (list?.type !== 'ArrayExpression') return [];
    const parts = list.elements.map((part) => stringOf(part) ?? constants.get(nameOf(part)));
    const text = parts.join('');
    return !parts.includes(undefined) && /message/i.test(text) && host.isClassicScript(text)
      ? text
      : [];
  });
}
