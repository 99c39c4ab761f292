// Decides which outputs could be started or loaded, and so are saved under a harmless name.
// web/python/lull/_files/quarantine.py has the same rule. Both pass output-cases.json.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, delimiter, dirname, extname, join, resolve, sep } from 'node:path';
import type { Environment } from '../../client/node/folders.ts';

const anyOf = (...patterns: RegExp[]) =>
  new RegExp(`^(${patterns.map(({ source }) => source).join('|')})$`, 's');

/** Tools look for these by name, in whichever folder they are started. */
const softwareFolder = anyOf(
  /\.git|node_modules|(site|dist)-packages|.*\.(dist|egg)-info|conda-meta|lull-journal/,
);
const softwareFile = anyOf(
  /\.npmrc|package(-lock)?\.json|npm-shrinkwrap\.json|lull\.mjs|pyvenv\.cfg|pip\.(conf|ini)/,
  /(lull|node|np[mx]|pip|python3?|wasm-opt)\.(bat|cmd|com|exe|ps1)/,
);
const codeFile = anyOf(
  /.*\.(py[cdwz]?|_?pth|ipynb|whl|egg|[cm]?[jt]s|[jt]sx|wasm|gyp|so(\.\d+)*|dll|dylib)/,
  /.*\.(bat|cmd|exe|ps1)|tsconfig.*\.json|pyproject\.toml|lull.*\.tgz/,
  /apt-get|lull|node|np[mx]|pip|python3?|wasm-opt/,
);
const scriptSuffixes = ['.js', '.cjs', '.mjs', '.jsx', '.ts', '.cts', '.mts', '.tsx'];
/** What Node, npm and build tools find by convention, and what Windows takes for a command. */
const entryPoint = anyOf(
  /(.*\/)?(index|main|server|lull|node|np[mx]|pip|py|python3?|git|wasm-opt)\.\w+/,
  /(.*[/._-])?(conf|config|spec|tests?)[/._-].*/,
);
const environmentFolders = [
  'bin',
  'condabin',
  'etc',
  'lib',
  'lib64',
  'library',
  'scripts',
  'share',
];
/** The file that marks each kind, and the folders to protect if the output is the installation. */
const installations: Record<string, readonly string[]> = {
  'pyvenv.cfg': environmentFolders,
  'conda-meta/history': environmentFolders,
  'web/terminal/lull.mjs': ['dist', 'docs', 'public', 'signaling', 'web', 'worker'],
  'v8_context_snapshot.bin': [],
  'lull-journal/README.txt': [],
};
const pathVariables = 'PATH NODE_PATH CHROMIUM PYTHON LULL_IDENTITY PIP_CONFIG_FILE'.split(' ');
const homeVariables = 'XDG_CONFIG_HOME XDG_CACHE_HOME XDG_DATA_HOME APPDATA LOCALAPPDATA'.split(
  ' ',
);

export class Quarantine {
  readonly #output: string;
  readonly #protected: Set<string>;
  readonly #holdsCode: boolean;
  readonly #created = new Set<string>();

  /** The user has named `output`, so it is itself exempt. */
  constructor(output: string, env: Environment) {
    const pathsIn = (name: string) => (env[name] ?? '').split(delimiter).filter(Boolean);
    const folded = (path: string) => foldedPath(realPath(resolve(path)));
    const settings = homeVariables.flatMap(pathsIn).map((home) => join(home, 'lull'));
    this.#output = realPath(resolve(output));
    this.#protected = new Set([...pathVariables.flatMap(pathsIn), ...settings].map(folded));
    this.#protected.delete(folded('.'));
    const searched = [...this.#protected, ...['.', ...pathsIn('PYTHONPATH')].map(folded)];
    this.#holdsCode =
      isFile(join(output, 'package.json')) ||
      searched.some((path) => join(path, sep).startsWith(join(foldedPath(this.#output), sep)));
  }

  /** To the file at the path `names` below the output. */
  applies(names: readonly string[], content: Uint8Array): boolean {
    let folder = this.#output;
    for (const name of names) {
      if (this.#isSoftware(folder, name)) return true;
      folder = join(folder, name);
    }
    const isHidden = names.some((name) => foldedName(name).startsWith('.'));
    const file = foldedName(basename(folder));
    if (softwareFile.test(file)) return true;
    if (this.#holdsCode && (isHidden || codeFile.test(file))) {
      const isFound = isHidden || entryPoint.test(names.map(foldedName).join('/'));
      if (isFound || !this.#isInertScript(folder, content)) return true;
    }
    if (!existsSync(folder)) this.#created.add(folder);
    return false;
  }

  /** Whether it is JavaScript that changes nothing which an existing import resolves to. */
  #isInertScript(path: string, content: Uint8Array): boolean {
    const suffix = extname(path);
    if (!scriptSuffixes.includes(suffix)) return false;
    if (isFile(path) && readFileSync(path).equals(content)) return true;
    return ['', '.json', '.node', ...scriptSuffixes]
      .map((other) => path.slice(0, -suffix.length) + other)
      .every((rival) => this.#created.has(rival) || !existsSync(rival));
  }

  #isSoftware(folder: string, name: string): boolean {
    const [path, folded] = [join(folder, name), foldedName(name)];
    if (softwareFolder.test(folded) || this.#protected.has(foldedPath(path))) return true;
    // A short name such as NODE_M~1, which Windows drives accept under Linux too.
    if (name.includes('~') && existsSync(path) && !readdirSync(folder).includes(name)) return true;
    return Object.entries(installations).some(
      ([marker, parts]) =>
        (folder !== this.#output || parts.includes(folded)) && isFile(join(folder, marker)),
    );
  }
}

/** Both are relative to the output. */
export function quarantinedPath(path: string): string {
  const digest = createHash('sha256').update(path).digest('hex').slice(0, 12);
  return `lull-quarantine/${digest}-${path.replaceAll(/[^A-Za-z0-9.-]+/g, '_').slice(-100)}.txt`;
}

/** Equal for spellings that some file system takes for one name. */
const foldedName = (name: string): string =>
  name
    .replaceAll(/\p{Cf}/gu, '')
    .normalize('NFC')
    .toUpperCase()
    .toLowerCase()
    .replace(/[. ]+$/, '');

const foldedPath = (path: string): string => path.split(sep).map(foldedName).join(sep);

const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

/** Resolves the links in as much of an absolute path as exists. */
function realPath(path: string): string {
  try {
    return realpathSync.native(path);
  } catch {
    return dirname(path) === path ? path : join(realPath(dirname(path)), basename(path));
  }
}
