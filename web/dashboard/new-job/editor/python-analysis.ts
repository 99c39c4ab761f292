// Analyses Python code for misuse of `task` and for modules that do not work in the sandbox. Pure.
import type { TaskMember } from 'virtual:task-members';
import { unknownMember, type Tree } from './task-analysis.ts';
import type { CodeDiagnostic } from './sandbox-globals.ts';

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
      } else if (name === 'ImportStatement')
        for (const { name: module, ...span } of importedBy(of(node), node.from)) {
          const found = Object.keys(unsupportedModules).find((each) =>
            `${module}.`.startsWith(`${each}.`),
          );
          if (found !== undefined)
            remarks.push({ ...span, severity: 'warning', message: unsupportedModules[found]! });
        }
    },
  });
  const findMember = (name: string) => members.find((member) => member.name === name);
  const ofTask = accesses.filter(({ of }) => tasks.has(of));
  for (const { from, to } of ofTask) {
    const name = text.slice(from, to);
    if (findMember(name) === undefined)
      remarks.push({ from, to, severity: 'error', message: unknownMember(name, members) });
  }
  return {
    remarks: [...remarks, ...mixedTabs(tree, text)].toSorted((a, b) => a.from - b.from),
    tasks,
    memberAt: (at) => {
      const found = ofTask.find(({ from, to }) => from <= at && at <= to);
      const member = found && findMember(text.slice(found.from, found.to));
      return found && member && { from: found.from, to: found.to, member };
    },
  };
}

/** The modules that a statement imports: `a.b` for both `import a.b` and `from a.b import c`. */
function importedBy(
  statement: string,
  from: number,
): { readonly name: string; readonly from: number; readonly to: number }[] {
  const names = statement.startsWith('from') ? /^from\s+([\w.]+)/g : /(?:^import|,)\s*([\w.]+)/g;
  return [...statement.matchAll(names)].map((match) => {
    const to = from + match.index + match[0].length;
    return { name: match[1]!, from: to - match[1]!.length, to };
  });
}

/** Python rejects indentation whose meaning depends on the tab width. */
function mixedTabs(tree: Tree, text: string): CodeDiagnostic[] {
  let before = '';
  let at = 0;
  for (const line of text.split('\n')) {
    const indent = /^[ \t]*/.exec(line)![0];
    const rest = line.slice(indent.length);
    const from = at;
    at += line.length + 1;
    // Indentation is free inside brackets and strings.
    if (
      rest === '' ||
      rest.startsWith('#') ||
      continuationNodes.test(tree.resolveInner(from, 0).name)
    )
      continue;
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
const continuationNodes = /String|Expression$|ArgList|ParamList|Subscript/;
