import { CompletionContext } from '@codemirror/autocomplete';
import { EditorState } from '@codemirror/state';
import { describe, expect, it, test } from 'vitest';
import { taskMembers } from 'virtual:task-members';
import { checkModule as checkFunction } from '../../../client/api/check-module.ts';
import { gallery } from '../../samples/gallery.ts';
import { templates } from '../../samples/templates.ts';
import { analyseTask } from './task-analysis.ts';
import { ParsedModule } from '../../../data/text/code/parsed-module.ts';
import { toJavaScript } from '../../../data/text/code/compile-module.ts';
import { checkModule, completeTask } from './javascript-support.ts';
import { globalDiagnostics } from './sandbox-globals.ts';

const read = (code: string) => analyseTask(new ParsedModule(toJavaScript(code)), taskMembers);
const message = (code: string) =>
  read(code).remarks.map(({ from, to, message }) => `${code.slice(from, to)}: ${message}`);
const body = (text: string) => `export default function run(item, task) {\n  ${text}\n}\n`;

describe('diagnostics for `task`', () => {
  it.each([
    ['task.logg(1)', 'logg: task has no logg. Did you mean log?'],
    [
      'task.publish({})',
      'publish: task has no publish: it has index, args, signal, read, text, progress, log, now, random, checkpoint, restored.',
    ],
    ['return task.Random();', 'Random: task has no Random. Did you mean random?'],
    [
      'task.progress()',
      'progress(): task.progress is (fraction: number) => void: called with no arguments.',
    ],
    [
      'task.progress(1, 2)',
      'progress(1, 2): task.progress is (fraction: number) => void: called with too many arguments (2).',
    ],
    [
      "task.progress('half')",
      "progress('half'): task.progress is (fraction: number) => void: fraction must be a number, not a string.",
    ],
    [
      'task.random(6)',
      'random(6): task.random is () => number: called with too many arguments (1).',
    ],
    ['return task.index();', 'index(): task.index is not a function: it is number.'],
    ['task.args = 1;', 'task.args: task.args cannot be set.'],
    [
      'const { random, nows } = task; return random(2);',
      'nows: task has no nows. Did you mean now?',
    ],
    [
      'const t = task; t.foo;',
      'foo: task has no foo: it has index, args, signal, read, text, progress, log, now, random, checkpoint, restored.',
    ],
  ])('%s', (text, description) => expect(message(body(text))[0]).toBe(description));

  it.each([
    'task.log(); task.log(1, 2, 3); task.progress(0.5); task.progress(item / 2); return task.random() + task.now() + task.index;',
    'task.progress(...item);',
    'const { log, args: { trials } } = task; log(trials);',
    'return task.args.anything.at.all;',
    'const inner = (task) => task.log(1); return inner(task);',
    '{ const task = { foo: 1 }; return task.foo; }',
    'const list = item.map(({ task }) => task.foo); return list;',
    'return item.task.foo;',
    'task.signal.addEventListener("abort", () => {});',
  ])('accepts %s', (text) => expect(message(body(text))).toEqual([]));

  it.each([
    ['export default (item, it) => it.foo;', 'foo'],
    ['export default async (item, { foo }) => foo;', 'foo'],
    ['const run = (item, t) => t.foo;\nexport default run;', 'foo'],
    ['function run(item, t) { return t.foo; }\nexport default run;', 'foo'],
    ['export default (item) => item;\nconst help = (x, task) => task.foo;', 'foo'],
    ['export default (item, task = {}) => task.foo;', 'foo'],
    ['export default async function* (item, t) { yield t.foo; }', 'foo'],
  ])('recognises the task under any name: %s', (code, name) =>
    expect(message(code)).toEqual([
      `${name}: task has no foo: it has index, args, signal, read, text, progress, log, now, random, checkpoint, restored.`,
    ]),
  );

  it('warns about a third parameter', () => {
    expect(message('export default (item, task, more) => more;')).toEqual([
      'more: The code is called with two arguments, the item and the task.',
    ]);
  });

  it('finds the task and its members at an offset, for help and completion', () => {
    const code = body('task.log(1); const { random } = task; return random();');
    const reading = read(code);
    expect(reading.memberAt(code.indexOf('log') + 1)?.member.name).toBe('log');
    expect(reading.memberAt(code.lastIndexOf('random') + 1)?.member.name).toBe('random');
    expect(reading.memberAt(code.indexOf('item'))).toBeUndefined();
    const at = code.indexOf('task.log');
    expect(reading.isTask(at)).toBe(true);
    expect(reading.isTask(code.indexOf('item'))).toBe(false);
  });

  it.each([
    [body('task.'), true],
    [body('if (task.'), true],
    ['export default (item, it) => it.', true],
    [body('item.'), false],
    ['enum E { A }\nexport default (n: E, it: Task) => it.', true],
  ])('completes members after the dot in %j: %s', (doc, completes) => {
    const context = new CompletionContext(EditorState.create({ doc }), doc.indexOf('.') + 1, false);
    expect(completeTask(context) !== null).toBe(completes);
  });
});

test.each(
  [...gallery, ...templates].flatMap((sample): [string, string][] => {
    const { id, code, reduce } = sample;
    const runtime = 'runtime' in sample ? sample.runtime : 'js';
    if (runtime === 'python') return [];
    const reduced: [string, string] = [`${id}, reduced`, reduce ?? ''];
    return runtime === 'wasi' ? [reduced] : [[id, code], reduced];
  }),
)('accepts the code of the sample %s', (_, code) => {
  expect(message(code)).toEqual([]);
  expect(checkFunction(toJavaScript(code), 'item')).toEqual({ refusals: [] });
  expect(
    globalDiagnostics(new ParsedModule(toJavaScript(code))).filter(
      ({ severity }) => severity !== 'info',
    ),
  ).toEqual([]);
});

test.each([
  ['export default (n: number, it: Task) =>\n  it.indx as number;', 'indx'],
  ["import type { Task } from 'lull';\nenum E { A }\nexport default (n: E) => window;", 'window'],
  ['enum E { A }\nexport default (n: E) => n +* 1;', '*'],
])('marks the place of the mistake in %j', (source, marked) => {
  const found = checkModule(EditorState.create({ doc: source }).doc, '');
  expect(found.map(({ from, to }) => source.slice(from, to))).toEqual([marked]);
});
