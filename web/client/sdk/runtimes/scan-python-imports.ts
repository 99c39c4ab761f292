// Finds a Python script's imports by scanning its source, because its packages must be known before
// it can run.
import {
  importsIn,
  parsePython,
  textOf,
  type Import,
} from '../../../data/text/code/python-statements.ts';

export interface PythonImport {
  /** The first part of its name: 'scipy' for scipy.stats. */
  readonly module: string;
  /** The code may work without it. */
  readonly optional: boolean;
  /** The path of the submitter's own module that imports it; absent for the job's code. */
  readonly by?: string;
}

/** The submitter's own modules, by their paths in the job. */
export interface OwnPythonModules {
  has(path: string): boolean | Promise<boolean>;
  text(path: string): Promise<string>;
}

interface ReachableImport extends Import {
  readonly isTried: boolean;
  readonly isTopLevel: boolean;
}

/**
 * Follows the imports of `code` through the submitter's own modules. Returns the own modules
 * reached (`files`) and the third-party modules (`imports`).
 */
export async function importsOf(
  code: string,
  own: OwnPythonModules,
): Promise<{ imports: PythonImport[]; files: string[] }> {
  const imports = new Map<string, PythonImport>();
  /** By path: whether it is certain to be loaded. */
  const reached = new Map<string, boolean>();

  async function visit(text: string, by: string | undefined, isCertain: boolean): Promise<void> {
    for (const { module, names, isTried, isTopLevel } of reachableImports(text)) {
      const parts = absolute(module, by);
      const [top] = parts;
      if (top === undefined) continue;
      const alwaysRuns = isCertain && isTopLevel;
      const parents = parts.map((_, at) => parts.slice(0, at + 1).join('/'));
      let isOwn = module.startsWith('.');
      for (const path of [...parents, ...names.map((name) => `${parents.at(-1)}/${name}`)])
        isOwn = (await load(path, alwaysRuns)) || isOwn;
      if (isOwn) continue;
      // A function of a module may never be called.
      const optional = by === undefined ? isTried : !alwaysRuns;
      // Browsers' Python has no time zone database of its own.
      if (top === 'zoneinfo' || top === 'pandas') add({ module: 'tzdata', optional: true });
      if (!standardModules.has(top))
        add({ module: top, optional, ...(by !== undefined && { by }) });
    }
  }

  /** Visits an own module. Returns false if the submitter has no such module. */
  async function load(module: string, isCertain: boolean): Promise<boolean> {
    const path = (await own.has(`${module}/__init__.py`))
      ? `${module}/__init__.py`
      : `${module}.py`;
    if (!(await own.has(path))) return false;
    if (reached.get(path) === true || reached.get(path) === isCertain) return true;
    reached.set(path, isCertain);
    await visit(await own.text(path), path, isCertain);
    return true;
  }

  function add(found: PythonImport): void {
    if (imports.get(found.module)?.optional !== false) imports.set(found.module, found);
  }

  await visit(code, undefined, true);
  return { imports: [...imports.values()], files: [...reached.keys()] };
}

/** Whether lull.py declared this import because items or variables hold values of that library. */
export const isForValues = (code: string, module: string): boolean =>
  code.includes(`import ${module}  # for the job's values`);

/**
 * The parts of a module's name, as seen from the file `by`. None for a relative import outside of a
 * package.
 */
function absolute(module: string, by = ''): string[] {
  const level = /^\.*/.exec(module)![0].length;
  const parts = module.split('.').filter((part) => part !== '');
  if (level === 0) return parts;
  const base = by.split('/').slice(0, -level);
  return base.length === 0 ? [] : [...base, ...parts];
}

/** A job's module is not called __main__. */
const neverTrue = /^\(?(?:__name__==.__main__.|.__main__.==__name__|(?:\w+\.)?TYPE_CHECKING)\)?$/;

function* reachableImports(code: string): Generator<ReachableImport> {
  for (const statement of parsePython(code))
    for (const found of importsIn(statement)) {
      const { parents } = statement;
      const conditions = parents.map(({ tokens }) => textOf(tokens.slice(1)));
      if (conditions.some((condition) => neverTrue.test(condition))) continue;
      const isTried =
        parents.some(({ keyword }) => ['try', 'except', 'else', 'finally'].includes(keyword)) ||
        conditions.some((condition) => condition.endsWith('TYPE_CHECKING'));
      yield { ...found, isTried, isTopLevel: parents.length === 0 };
    }
}

/** The modules that Pyodide always provides. */
const standardModules: ReadonlySet<string> = new Set(
  (
    '__future__ abc annotationlib antigravity argparse array ast asyncio atexit base64 bdb binascii bisect builtins bz2 cProfile calendar ' +
    'cmath cmd code codecs codeop collections colorsys compileall compression concurrent configparser contextlib contextvars copy copyreg csv ' +
    'ctypes dataclasses datetime decimal difflib dis doctest email encodings enum errno faulthandler fcntl filecmp fileinput fnmatch fractions ' +
    'ftplib functools gc genericpath getopt getpass gettext glob graphlib gzip hashlib heapq hmac html http imaplib importlib inspect io ' +
    'ipaddress itertools json keyword linecache locale logging lzma mailbox marshal math mimetypes mmap modulefinder multiprocessing netrc ' +
    'ntpath nturl2path numbers opcode operator optparse os pathlib pdb pickle pickletools pkgutil platform plistlib poplib posix posixpath ' +
    'pprint profile pstats pty py_compile pyclbr pydoc pyexpat queue quopri random re reprlib rlcompleter runpy sched secrets select selectors ' +
    'shelve shlex shutil signal site smtplib socket socketserver sqlite3 sre_compile sre_constants sre_parse ssl stat statistics string ' +
    'stringprep struct subprocess symtable sys sysconfig tabnanny tarfile tempfile termios textwrap this threading time timeit token tokenize ' +
    'tomllib trace traceback tracemalloc tty types typing unicodedata unittest urllib uuid warnings wave weakref webbrowser wsgiref xml xmlrpc ' +
    'zipapp zipfile zipimport zlib zoneinfo js pyodide pyodide_js ' +
    '_abc _ast _ast_unparse _asyncio _bisect _blake2 _bz2 _codecs _codecs_cn _codecs_hk _codecs_iso2022 _codecs_jp _codecs_kr _codecs_tw ' +
    '_collections _collections_abc _colorize _compat_pickle _contextvars _csv _ctypes _datetime _decimal _elementtree _frozen_importlib ' +
    '_frozen_importlib_external _functools _heapq _hmac _imp _io _json _locale _lsprof _lzma _markupbase _md5 _multibytecodec _opcode ' +
    '_opcode_metadata _operator _pickle _posixsubprocess _py_abc _py_warnings _pydatetime _pyio _pylong _pyrepl _queue _random ' +
    '_remote_debugging _sha1 _sha2 _sha3 _signal _sitebuiltins _socket _sqlite3 _sre _ssl _stat _statistics _string _strptime _struct ' +
    '_suggestions _symtable _sysconfig _thread _threading_local _tokenize _tracemalloc _types _typing _warnings _weakref _weakrefset ' +
    '_zoneinfo _zstd'
  ).split(' '),
);
