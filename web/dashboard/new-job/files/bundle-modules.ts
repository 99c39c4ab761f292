// Bundles modules into one, because the sandbox cannot import.
import { javascriptLanguage } from '@codemirror/lang-javascript';
import { transform } from 'sucrase';
import { stripTypes } from '../../../data/text/code/typescript/strip-types.ts';
import { hasDefaultExport } from '../draft/code-validation.ts';

export interface ModuleFile {
  /** Includes any folders: 'lib/stats.js'. */
  readonly path: string;
  readonly text: string;
}

const isTypeScript = (path: string) => /\.[mc]?ts$/i.test(path);
const isJson = (path: string) => /\.json$/i.test(path);

/** A module's import specifiers, as written. */
function importsOf({ path, text }: ModuleFile): string[] {
  if (isJson(path)) return [];
  const names: string[] = [];
  javascriptLanguage.parser.parse(text).iterate({
    enter: ({ name, node }) => {
      const isImport = name === 'ImportDeclaration' || name === 'ExportDeclaration';
      const from = isImport
        ? node.getChild('String')
        : name === 'DynamicImport'
          ? node.nextSibling?.getChild('String')
          : null;
      if (from) names.push(text.slice(from.from + 1, from.to - 1));
    },
  });
  return names;
}

/**
 * Bundles `files` into one module. The entry point is the module with a default export that no
 * other imports. If it imports nothing, it stays as it was written.
 * @throws Error with a user-facing message if an import is missing, or there is not exactly one
 * entry point
 */
export function joinModules(written: readonly ModuleFile[]): {
  readonly code: string;
  readonly main: string;
  readonly joined: readonly string[];
} {
  const files = written.map((file) => ({ ...file, text: withoutTypes(file) }));
  const byPath = new Map(files.map((file) => [file.path, file]));
  /** For each module, the resolved path of each import specifier. */
  const links = new Map<string, Record<string, string>>();
  for (const file of files) {
    const found: Record<string, string> = {};
    for (const name of importsOf(file)) found[name] = resolveImport(file.path, name, byPath);
    links.set(file.path, found);
  }
  const imported = new Set([...links.values()].flatMap((found) => Object.values(found)));
  const entryPoints = files.filter(
    ({ path, text }) => !imported.has(path) && hasDefaultExport(text),
  );
  const [main] = entryPoints;
  if (main === undefined)
    throw new Error(
      'None of these modules has a default export. Add: export default function run(item, task) { … }',
    );
  if (entryPoints.length > 1)
    throw new Error(
      `${entryPoints.map(({ path }) => path).join(' and ')} both have a default function, and neither imports the other: open one of them.`,
    );
  const used = reachable(main.path, links);
  if (used.length === 1)
    return {
      code: written[files.indexOf(main)]!.text,
      main: main.path,
      joined: used,
    };
  // The entry point comes last, where the check of its function looks for it.
  const parts = used.toReversed().map((path) => {
    const file = byPath.get(path)!;
    const text = isJson(path)
      ? `module.exports = ${file.text.trim()};`
      : converted(file, toCommonJs);
    return `${JSON.stringify(path)}: [${JSON.stringify(links.get(path))}, (require, exports, module) => {\n${text.trimEnd()}\n}],\n`;
  });
  return {
    code: `// Made of ${used.join(', ')}.\nconst files = {\n${parts.join('')}};\n${loader}export default load(${JSON.stringify(main.path)}).default;\n`,
    main: main.path,
    joined: used,
  };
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

function withoutTypes(file: ModuleFile): string {
  if (/\.d\.[mc]?ts$/i.test(file.path)) return '';
  return isTypeScript(file.path) ? converted(file, stripTypes) : file.text;
}

const toCommonJs = (code: string) =>
  transform(code, { transforms: ['imports'], disableESTransforms: true }).code;

function converted({ path, text }: ModuleFile, convert: (code: string) => string): string {
  try {
    return convert(text);
  } catch (error) {
    throw new Error(
      `${path} cannot be read as ${isTypeScript(path) ? 'TypeScript' : 'JavaScript'}. ${error instanceof Error ? error.message : ''}`,
    );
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
    throw new Error(
      `${from} imports ${name}, which is not among the files: choose them all together.`,
    );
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

/** `from` and its transitive imports. */
function reachable(
  from: string,
  links: ReadonlyMap<string, Record<string, string>>,
  seen: string[] = [],
): string[] {
  if (seen.includes(from)) return seen;
  seen.push(from);
  for (const path of Object.values(links.get(from)!)) reachable(path, links, seen);
  return seen;
}
