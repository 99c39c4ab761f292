// Finds the tests of a past release that today's version of their file no longer has. A test counts
// as the same only if its own text is, and that of every definition which it names, however
// indirectly.
import {
  applyEdits,
  childrenOf,
  nameOf,
  nodesOf,
  parse,
  replace,
  type AnyNode,
} from '../../web/client/node/bundler/syntax.ts';

/** A statement of a test file, or another file that tests may name. */
export interface Definition {
  readonly names: readonly string[];
  readonly text: string;
}

const fileName = /(?<![\w-])[\w-]+\.\w+/g;

/**
 * Returns the texts that `test` consists of. Whitespace is left out, because formatters change it.
 */
function contentOf(test: Definition, definitions: readonly Definition[]): string {
  const used = new Set([test]);
  for (const { text } of used) {
    const words = new Set([/\w+/g, fileName].flatMap((word) => text.match(word) ?? []));
    for (const one of definitions) if (one.names.some((name) => words.has(name))) used.add(one);
  }
  return Array.from(used, ({ text }) => text.replaceAll(/\s+/g, ''))
    .toSorted()
    .join('\n');
}

interface TestFile<Test extends Definition> {
  readonly tests: readonly Test[];
  readonly definitions: readonly Definition[];
}

function changedIn<Test extends Definition>(past: TestFile<Test>, today: TestFile<Test>): Test[] {
  const kept = new Set(today.tests.map((test) => contentOf(test, today.definitions)));
  return past.tests.filter((test) => !kept.has(contentOf(test, past.definitions)));
}

/**
 * A top-level statement of formatted Python, with its decorators. Its strings may have any lines.
 */
const pythonStatement =
  /^(?:@(?:.|\n(?![\w@]))*\n)*\w(?:"""[^]*?"""|'''[^]*?'''|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|#.*|.|\n(?![\w@#]))*/gm;

export function pythonDefinitions(source: string): Definition[] {
  return Array.from(source.matchAll(pythonStatement), ([text]) => {
    const head = /^(?:(?:async )?def |class )(\w+)|^([\w, ]+?)(?::.*)? \+?= /m.exec(text);
    return { names: (head?.[1] ?? head?.[2])?.split(', ') ?? [], text };
  });
}

export interface TestSource {
  readonly source: string;
  /** The definitions of the tests' helper modules, and the tests' scripts and tables. */
  readonly shared: readonly Definition[];
}

/** Returns the names of the past test functions that have since been changed or deleted. */
export function changedPythonTests(past: TestSource, today: TestSource): string[] {
  function read({ source, shared }: TestSource): TestFile<Definition> {
    const own = pythonDefinitions(source);
    const tests = own.filter(({ names }) => names[0]?.startsWith('test_'));
    return { tests, definitions: [...own, ...shared] };
  }
  return changedIn(read(past), read(today)).flatMap(({ names }) => names);
}

/** Returns the name that a call starts with: `test` for `test(...)` and `test.each(...)(...)`. */
const calledBy = (node: AnyNode): string =>
  node.type === 'CallExpression' ? calledBy(node.callee) : nameOf(node).split('.')[0]!;

function readTypeScript({ source, shared }: TestSource): TestFile<Definition & { node: AnyNode }> {
  const tests: (Definition & { node: AnyNode })[] = [];
  const definitions = [...shared];
  const identifiersIn = (pattern: AnyNode) =>
    Array.from(nodesOf(pattern), ([node]) => nameOf(node));
  function visit(node: AnyNode): void {
    const text = source.slice(node.start, node.end);
    if (node.type === 'ExpressionStatement' && /^(?:test|it)$/.test(calledBy(node.expression)))
      tests.push({ names: [], text, node });
    else if (node.type === 'ImportDeclaration' && /-cases\./.test(text))
      definitions.push({
        names: node.specifiers.map(({ local }) => local.name),
        text: /[\w-]+-cases\.\w+/.exec(text)![0],
      });
    else if ('id' in node && node.id) definitions.push({ names: identifiersIn(node.id), text });
    else childrenOf(node).forEach(visit);
  }
  visit(parse(source, 'module.ts'));
  return { tests, definitions };
}

/** Returns the past source without the tests that are the same today, or nothing if all are. */
export function withOnlyChangedTests(past: TestSource, today: TestSource): string | undefined {
  const file = readTypeScript(past);
  const changed = changedIn(file, readTypeScript(today));
  const same = file.tests.filter((test) => !changed.includes(test));
  const removals = same.map(({ node }) => replace(node, ';'));
  return changed.length === 0 ? undefined : applyEdits(past.source, removals);
}
