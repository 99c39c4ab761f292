// The form's labels, templates and validation for each runtime. Editor languages are only named
// here, because the editor loads lazily.
import { descriptorOf, type Runtime, type SourceRuntime } from '../../../client/api/runtimes.ts';
import { moduleError, pythonError } from './code-validation.ts';

interface RuntimeForm {
  /** The option's label under "Runtime". */
  readonly choice: string;
  /** The code of an empty draft. */
  readonly template: string;
  readonly filesHint: string;
  /** A snippet that reads a shared file. */
  readonly readsFile: (path: string) => string;
  /** Whether calls of `task` need `await`. */
  readonly awaitsTask: boolean;
}

export type CodeLanguage = 'js' | 'reduce' | 'python' | 'pythonReduce' | 'module' | 'json';

interface Editor {
  readonly language: CodeLanguage;
  readonly hint: string;
  /** null if the code is valid. */
  readonly check: (code: string) => string | null;
}

const quoted = (path: string) => (path.includes("'") ? JSON.stringify(path) : `'${path}'`);

export const runtimeForms: Readonly<Record<Runtime, RuntimeForm>> = {
  js: {
    choice: 'TypeScript / JavaScript',
    template: `import type { Task } from 'lull';

export default function run(item: string, task: Task) {
  return item;
}
`,
    filesHint:
      'For example a lookup table, a model or a genome. Files may be large: they are read on demand.',
    readsFile: (path) => `await task.text(${quoted(path)})`,
    awaitsTask: true,
  },
  python: {
    choice: 'Python',
    template: 'def run(item, task):\n    return item\n',
    filesHint:
      'A wheel (.whl) is installed as a package. All other files, including your own modules, are in the working directory.',
    readsFile: (path) => `open(${quoted(path)})`,
    awaitsTask: false,
  },
  wasi: {
    choice: 'Program',
    template: '',
    filesHint: 'The files are in the program’s working directory.',
    readsFile: (path) =>
      /^[\w./+=-]+$/.test(path) ? path : `'${path.replaceAll("'", String.raw`'\''`)}'`,
    awaitsTask: false,
  },
};

export const editors: Readonly<
  Record<SourceRuntime, { readonly code: Editor; readonly reduce: Editor }>
> = {
  js: {
    code: {
      language: 'js',
      hint: 'The default export is called once per item. It may import npm packages by name. Types are optional, and not checked.',
      check: (code) => moduleError(code, '(item, task) => result'),
    },
    reduce: {
      language: 'reduce',
      hint: 'A module: export default (values, task) => value.',
      check: (code) => moduleError(code, '(values) => value'),
    },
  },
  python: {
    code: {
      language: 'python',
      hint: 'run is called once per item and returns the result.',
      check: pythonError,
    },
    reduce: {
      language: 'pythonReduce',
      hint: 'def reduce(values, task):',
      check: (code) => pythonError(code, 'reduce'),
    },
  },
};

export const reduceEditorOf = (runtime: Runtime): Editor =>
  editors[descriptorOf(runtime).reducesIn].reduce;
