// What the New job form shows and checks for each runtime. The editor is only named here: it is loaded when it is needed.
import { descriptorOf, type Runtime, type SourceRuntime } from '../../api/runtimes.ts';
import type { CodeLanguage } from './code-editor.tsx';
import { moduleProblem, pythonProblem } from './code-problems.ts';

interface RuntimeForm {
  /** Under "What runs". */
  readonly choice: string;
  /** The code of an empty draft. */
  readonly template: string;
  readonly filesHint: string;
  /** How its code reads a shared file. */
  readonly readsFile: (path: string) => string;
  /** Whether calls of `task` need `await`. */
  readonly awaitsTask: boolean;
}

interface Editor {
  readonly language: CodeLanguage;
  readonly hint: string;
  /** null where nothing is wrong. */
  readonly problem: (code: string) => string | null;
}

const quoted = (path: string) => (path.includes("'") ? JSON.stringify(path) : `'${path}'`);

export const runtimeForms: Readonly<Record<Runtime, RuntimeForm>> = {
  js: {
    choice: 'JavaScript',
    template: 'export default function run(item, task) {\n  return item;\n}\n',
    filesHint: 'A table to look things up in, a model, a genome. Each may be large: it is read where it is needed.',
    readsFile: (path) => `await task.text(${quoted(path)})`,
    awaitsTask: true,
  },
  python: {
    choice: 'Python',
    template: 'def run(item, task):\n    return item\n',
    filesHint: 'Packages are wheels (.whl). All other files, modules of your own too, are in the folder in which the code runs.',
    readsFile: (path) => `open(${quoted(path)})`,
    awaitsTask: false,
  },
  wasi: {
    choice: 'A program',
    template: '',
    filesHint: 'They are in the folder in which the program runs.',
    readsFile: (path) => (/^[\w./+=-]+$/.test(path) ? path : `'${path.replaceAll("'", String.raw`'\''`)}'`),
    awaitsTask: false,
  },
};

export const editors: Readonly<Record<SourceRuntime, { readonly code: Editor; readonly reduce: Editor }>> = {
  js: {
    code: {
      language: 'js',
      hint: 'A JavaScript module whose default export is called once an item.',
      problem: (code) => moduleProblem(code, '(item, task) => result'),
    },
    reduce: {
      language: 'reduce',
      hint: 'A module: export default (values, task) => value.',
      problem: (code) => moduleProblem(code, '(values) => value'),
    },
  },
  python: {
    code: { language: 'python', hint: 'run is called once an item, and what it returns is the result.', problem: pythonProblem },
    reduce: { language: 'pythonReduce', hint: 'def reduce(values, task):', problem: (code) => pythonProblem(code, 'reduce') },
  },
};

export const reduceEditorOf = (runtime: Runtime): Editor => editors[descriptorOf(runtime).reducesIn].reduce;
