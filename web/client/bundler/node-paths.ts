// Gives a module that was written for Node its place among the job's files, and finds the files
// that it reads from beside itself.
import * as posix from 'pathe';
import { host } from './host.ts';
import { dirname, join, pathFrom } from './paths.ts';
import { packageOf } from './packages.ts';
import { fileUrlOf } from './shims/files.ts';
import { nameOf, nodesOf, replace, stringOf, type AnyNode, type Edit } from './syntax.ts';

const importsFs = /\b(?:from|import|require)\s*\(?\s*["'](?:node:)?fs(?:\/promises)?["']/;
export const testsForNode =
  /\btypeof (?:process|window|importScripts|__dirname)\b|\bglobalThis\.process\b/;

/** A module that tests for Node also has a way to load files in a browser, and takes that. */
export const readsFiles = (code: string): boolean =>
  importsFs.test(code) && !testsForNode.test(code);

export const usesOwnFolder = (code: string): boolean =>
  /(?:__|\bmeta\.)dirname\b|\b(?:fileURLToPath|pathToFileURL)\b/.test(code) &&
  !testsForNode.test(code);

/** The same path as the rule for shared files gives, if the file is in the working folder. */
export function jobPathOf(file: string, entry: string): string {
  const inWorkingFolder = pathFrom(host.workingFolder(), file);
  if (!/^\.\.|:/.test(inWorkingFolder)) return inWorkingFolder;
  const inPackages = file.search(/[\\/]node_modules[\\/]/) + 1;
  const path = pathFrom(inPackages > 0 ? file.slice(0, inPackages) : dirname(entry), file);
  return posix.normalize(`/${path}`).slice(1);
}

export const jobUrlOf = (jobPath: string): string => fileUrlOf(`/${jobPath}`).href;

/** Other files of the user's are too likely to be private. */
export const isOwnAsset = (file: string): boolean => /\.(?:wasm|onnx|ort)$/.test(file);

export function locationEdits(program: AnyNode, code: string, jobPath: string): Edit[] {
  const [file, folder] = [`/${jobPath}`, posix.dirname(`/${jobPath}`)];
  const values = new Map([
    ['import.meta.url', jobUrlOf(jobPath)],
    ['import.meta.filename', file],
    ['import.meta.dirname', folder],
  ]);
  if (!/\b(?:const|let|var)\s+__(?:dir|file)name\b/.test(code))
    values.set('__filename', file).set('__dirname', folder);
  return [...nodesOf(program)].flatMap(([node, parent]) => {
    const value = values.get(nameOf(node));
    const isKey = 'key' in parent || ('property' in parent && parent.property === node);
    return value === undefined || isKey ? [] : [replace(node, JSON.stringify(value))];
  });
}

/** What a package names relative to its module, inside itself. A folder stands for its files. */
export async function filesBeside(program: AnyNode, module: string): Promise<string[]> {
  const root = packageOf(module)?.folder;
  const files: string[] = [];
  for (const [node] of nodesOf(program)) {
    const path = relativePathIn(node);
    if (path === undefined) continue;
    const file = join(dirname(module), path);
    const stats = await host.files.stat(file);
    const isAllowed = root === undefined ? isOwnAsset(file) : isIn(root, file);
    if (!isAllowed || stats === undefined) continue;
    if (stats.isFile) files.push(file);
    else if (root !== undefined && !isIn(file, module))
      files.push(...(await host.files.list(file)));
  }
  return files;
}

const isIn = (folder: string, file: string) => file.startsWith(join(folder, '/'));
const isFolder = (node: AnyNode | undefined) =>
  /^(?:__dirname|import\.meta\.dirname)$/.test(nameOf(node));

/** The constant start of a path that is relative to the module. */
function relativePathIn(node: AnyNode): string | undefined {
  if (node.type === 'BinaryExpression' && isFolder(node.left)) return stringOf(node.right);
  if (node.type === 'TemplateLiteral' && isFolder(node.expressions[0]))
    return node.quasis[1]!.value.cooked ?? undefined;
  if (node.type === 'NewExpression' && nameOf(node.arguments[1]) === 'import.meta.url')
    return stringOf(node.arguments[0]);
  if (node.type !== 'CallExpression' || !isFolder(node.arguments[0])) return undefined;
  const parts = [...node.arguments.slice(1).map(stringOf), undefined];
  return parts.slice(0, parts.indexOf(undefined)).join('/');
}
