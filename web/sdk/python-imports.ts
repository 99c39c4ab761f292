// Which modules a Python script imports, read from its text: nothing runs before its packages are known.

export interface Import {
  /** The first part of its name: 'scipy' for scipy.stats. */
  readonly module: string;
  /** The code goes on without it: it tries. */
  readonly optional: boolean;
}

const textsAndComments = /("""|''')[\s\S]*?\1|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|#[^\n]*/g;
const importing = /(?:^|[;:])[ \t]*(?:from[ \t]+([\w.]+)[ \t]+import\b|import[ \t]+([\w., \t]+))/g;

export function importsOf(code: string): Import[] {
  const lines = code.replaceAll(textsAndComments, '""').replaceAll('\\\n', ' ').split(/\r?\n/);
  const found = new Map<string, boolean>();
  for (const [at, line] of lines.entries()) {
    for (const [, from, names] of line.matchAll(importing)) {
      for (const name of (from ?? names!).split(',')) {
        const module = name.trim().split(/[.\s]/, 1)[0]!;
        if (module !== '') found.set(module, (found.get(module) ?? true) && isTried(lines, at));
      }
    }
  }
  return [...found].map(([module, optional]) => ({ module, optional }));
}

/** Whether lull.py declared this import because items or variables hold values of that library. */
export const isForValues = (code: string, module: string): boolean => code.includes(`import ${module}  # for the job's values`);

const indent = (line: string) => line.length - line.trimStart().length;

function isTried(lines: readonly string[], at: number): boolean {
  const own = indent(lines[at]!);
  if (own === 0) return false;
  const above = lines.slice(0, at).findLast((line) => line.trim() !== '' && indent(line) < own);
  return above !== undefined && /^\s*(?:try|except|else|finally|if.*TYPE_CHECKING)\b/.test(above);
}

/** What every Python in a browser has. */
export const standardModules: ReadonlySet<string> = new Set(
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
    'zipapp zipfile zipimport zlib zoneinfo js pyodide pyodide_js'
  ).split(' '),
);
