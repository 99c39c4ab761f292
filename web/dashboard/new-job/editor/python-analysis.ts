// Analyses Python code for misuse of `task` and for modules that do not work in the sandbox. Pure.
import type { TaskMember } from 'virtual:task-members';
import { unknownMember, type CodeDiagnostic } from './diagnostics.ts';
import type { Tree } from './full-syntax-tree.ts';
import {
  importsIn,
  parsePython,
  type Statement,
} from '../../../data/text/code/python-statements.ts';

/** Modules that can be imported but fail when used, with advice. */
const unsupportedModules: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    [
      'requests',
      'urllib.request',
      'urllib3',
      'http.client',
      'socket',
      'ftplib',
      'aiohttp',
      'httpx',
    ].map((name) => [
      name,
      'There is no network in the sandbox: provide the data as a shared file.',
    ]),
  ),
  ...Object.fromEntries(
    ['threading', 'multiprocessing', 'concurrent'].map((name) => [
      name,
      'Python has one thread here: items already run in parallel.',
    ]),
  ),
  subprocess: 'There are no other programs in the sandbox.',
};

export interface PythonAnalysis {
  readonly remarks: readonly CodeDiagnostic[];
  readonly hasMixedTabs: boolean;
  /** The variable names that refer to the task. */
  readonly tasks: ReadonlySet<string>;
  memberAt(
    at: number,
  ): { readonly from: number; readonly to: number; readonly member: TaskMember } | undefined;
}

export function analysePython(
  tree: Tree,
  text: string,
  members: readonly TaskMember[],
): PythonAnalysis {
  const remarks: CodeDiagnostic[] = [];
  // Any variable named `task`, and the second parameter of `run`.
  const tasks = new Set(['task']);
  const accesses: { readonly of: string; readonly from: number; readonly to: number }[] = [];
  tree.iterate({
    enter: ({ name, node }) => {
      const of = (part: { from: number; to: number }) => text.slice(part.from, part.to);
      if (name === 'FunctionDefinition' && node.parent?.parent === null) {
        const called = node.getChild('VariableName');
        const parameters = node.getChild('ParamList')?.getChildren('VariableName') ?? [];
        if (called !== null && of(called) === 'run' && parameters[1] !== undefined)
          tasks.add(of(parameters[1]));
      } else if (name === 'MemberExpression') {
        const [object, property] = [node.firstChild, node.getChild('PropertyName')];
        if (object?.name === 'VariableName' && property !== null)
          accesses.push({ of: of(object), from: property.from, to: property.to });
      }
    },
  });
  const statements = parsePython(text);
  for (const { module, from, to } of statements.flatMap(importsIn))
    for (const [name, message] of Object.entries(unsupportedModules))
      if (`${module}.`.startsWith(`${name}.`))
        remarks.push({ from, to, severity: 'warning', message });
  const findMember = (name: string) => members.find((member) => member.name === name);
  const ofTask = accesses.filter(({ of }) => tasks.has(of));
  for (const { from, to } of ofTask) {
    const name = text.slice(from, to);
    if (findMember(name) === undefined)
      remarks.push({ from, to, severity: 'error', message: unknownMember(name, members) });
  }
  const tabRemarks = mixedTabs(statements, text);
  return {
    remarks: [...remarks, ...tabRemarks].toSorted((a, b) => a.from - b.from),
    hasMixedTabs: tabRemarks.length > 0,
    tasks,
    memberAt: (at) => {
      const found = ofTask.find(({ from, to }) => from <= at && at <= to);
      const member = found && findMember(text.slice(found.from, found.to));
      return found && member && { from: found.from, to: found.to, member };
    },
  };
}

/** Python rejects indentation whose meaning depends on the tab width. */
function mixedTabs(statements: readonly Statement[], text: string): CodeDiagnostic[] {
  let before = '';
  for (const first of statements.flatMap(({ tokens }) => tokens.slice(0, 1))) {
    const from = text.lastIndexOf('\n', first.from) + 1;
    const indent = text.slice(from, first.from);
    if (indent.trim() !== '') continue;
    if (!indent.startsWith(before) && !before.startsWith(indent))
      return [
        {
          from,
          to: from + indent.length,
          severity: 'error',
          message: 'Tabs and spaces are mixed here: Python cannot tell how far this is indented.',
        },
      ];
    before = indent;
  }
  return [];
}
