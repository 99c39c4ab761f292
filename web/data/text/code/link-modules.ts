// Links modules into one, because the sandbox cannot import. Pages reach this file through
// lazy-compiler.ts.
import { parse } from 'acorn';
import { transform } from 'sucrase';
import { attachModules, type ModuleFile } from './attached-source.ts';
import { toJavaScript } from './compile-module.ts';
import { ParsedModule } from './parsed-module.ts';
import { stripTypes } from './typescript/strip-types.ts';

const isTypeScript = (path: string) => /\.[mc]?ts$/i.test(path);
const isJson = (path: string) => /\.json$/i.test(path);

/** A module's import specifiers, as written. */
function importsOf({ path, text }: ModuleFile): string[] {
  if (isJson(path)) return [];
  return new ParsedModule(text).nodes.flatMap((node) =>
    'source' in node && node.source?.type === 'Literal' ? [String(node.source.value)] : [],
  );
}

interface LinkedModule extends ModuleFile {
  readonly javascript: string;
  /** The resolved path of each import specifier. */
  readonly links: Readonly<Record<string, string>>;
}

/**
 * Returns the first file and all that it imports, directly or not.
 * @throws Error whose message starts with the file that has a syntax error or a missing import
 */
export function usedModules(files: readonly ModuleFile[]): LinkedModule[] {
  const byPath = new Map(files.map((file) => [file.path, file]));
  const used = new Set(files.slice(0, 1));
  const linked: LinkedModule[] = [];
  for (const file of used) {
    const { path } = file;
    const javascript = withoutTypes(file);
    const names = importsOf({ path, text: javascript });
    const links = Object.fromEntries(
      names.map((name) => [name, resolveImport(path, name, byPath)]),
    );
    for (const imported of Object.values(links)) used.add(byPath.get(imported)!);
    linked.push({ ...file, javascript, links });
  }
  return linked;
}

/**
 * Returns one module with the default export of the first file, and with the files that it uses
 * attached. Returns undefined if the first file uses no other.
 * @throws Error whose message starts with the file that is at fault
 */
export function linkModules(files: readonly ModuleFile[]): string | undefined {
  const used = usedModules(files);
  if (used.length === 1) return undefined;
  // The entry point comes last, where the check of its function looks for it.
  const parts = used.toReversed().map((module) => {
    const { path, links } = module;
    return `${JSON.stringify(path)}: [${JSON.stringify(links)}, (require, exports, module) => {\n${bodyOf(module)}\n}],\n`;
  });
  const paths = used.map(({ path }) => JSON.stringify(path));
  return attachModules(
    `const files = {\n${parts.join('')}};\n${loader}export default load(${paths[0]}).default;\n`,
    used,
  );
}

/** The module as the body of a CommonJS function, with its lines unchanged. */
function bodyOf({ path, javascript }: LinkedModule): string {
  if (isJson(path)) return `module.exports = ${javascript.trim()};`;
  const { code } = transform(javascript, { transforms: ['imports'], disableESTransforms: true });
  try {
    parse(`() => {${code}\n}`, { ecmaVersion: 'latest', sourceType: 'module' });
  } catch {
    throw new Error(
      `${path} uses await outside a function, which a job of several files cannot do here. Move it into a function.`,
    );
  }
  return code.trimEnd();
}

/**
 * Each module runs once, on first import. Circular imports see the partial exports, as in CommonJS.
 */
const loader = `const loaded = {};
function load(path) {
  if (loaded[path] === undefined) {
    const [names, run] = files[path];
    const module = (loaded[path] = { exports: {} });
    run((name) => load(names[name]), module.exports, module);
  }
  return loaded[path].exports;
}
`;

function withoutTypes({ path, text }: ModuleFile): string {
  if (/\.d\.[mc]?ts$/i.test(path)) return '';
  const language = isJson(path) ? 'JSON' : isTypeScript(path) ? 'TypeScript' : 'JavaScript';
  try {
    if (language !== 'JSON')
      return toJavaScript(language === 'TypeScript' ? stripTypes(text) : text);
    JSON.parse(text);
    return text;
  } catch (error) {
    throw new Error(`${path} cannot be read as ${language}. ${(error as Error).message}`);
  }
}

function resolveImport(
  from: string,
  name: string,
  byPath: ReadonlyMap<string, ModuleFile>,
): string {
  if (!/^\.{0,2}\//.test(name))
    throw new Error(
      `${from} imports ${name}, which is not one of these files. In a terminal, npx lull map ${from} bundles npm packages.`,
    );
  const path = resolvePath(from, name);
  const stem = path.replace(/\.[mc]?js$/, '');
  // TypeScript files are imported by their compiled name, or without an extension. macOS may
  // store an accented letter as two characters.
  const found = [
    path,
    `${stem}.ts`,
    `${stem}.mts`,
    `${path}.js`,
    `${path}.mjs`,
    `${path}/index.js`,
    `${path}/index.ts`,
  ]
    .flatMap((each) => [each, each.normalize('NFC'), each.normalize('NFD')])
    .find((each) => byPath.has(each));
  if (found === undefined)
    throw new Error(`${from} imports ${name}, which is not among the files: drop it on the code.`);
  return found;
}

/** A specifier is a URL, whereas `from` and the result are plain paths. */
function resolvePath(from: string, specifier: string): string {
  const base = from.split('/').map(encodeURIComponent).join('/');
  const { pathname } = new URL(
    specifier.replaceAll(/%(?![\da-f]{2})/gi, '%25'),
    `https://files.invalid/${base}`,
  );
  return decodeURIComponent(pathname.slice(1));
}
