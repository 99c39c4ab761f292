import { pythonLanguage } from '@codemirror/lang-python';
import { describe, expect, it } from 'vitest';
import { taskMembers } from 'virtual:task-members';
import { analysePython } from './python-analysis.ts';

const read = (code: string) => analysePython(pythonLanguage.parser.parse(code), code, taskMembers);
const message = (code: string) =>
  read(code).remarks.map(({ from, to, message }) => `${code.slice(from, to)}: ${message}`);

describe('Python diagnostics', () => {
  it.each([
    ['def run(item, task):\n    task.logg(item)\n', 'logg: task has no logg. Did you mean log?'],
    ['def run(row, t):\n    return t.indx\n', 'indx: task has no indx. Did you mean index?'],
    ['import json, requests\n', 'requests: There is no network'],
    ['from urllib.request import urlopen\n', 'urllib.request: There is no network'],
    [
      'from concurrent.futures import ThreadPoolExecutor\n',
      'concurrent.futures: Python has one thread',
    ],
    ['def run(a, b):\n    if a:\n\treturn b\n', '\t: Tabs and spaces are mixed here'],
  ])('%j', (code, text) => {
    expect(message(code)).toHaveLength(1);
    expect(message(code)[0]).toContain(text);
  });

  it.each([
    'from urllib.parse import quote\nimport numpy as np, os.path\nfrom . import own\n',
    'def run(item, task):\n    task.log(task.index, task.random())\n    return item.anything\n',
    'def run(item, task):\n\tif item:\n\t\treturn 1\n\treturn 2\n',
    'def run(item, task):\n    text = """\n\tanything\n  """\n    return f(1,\n\t2)\n',
  ])('accepts %j', (code) => expect(message(code)).toEqual([]));

  it('finds the task member at an offset', () => {
    const code = 'def run(item, t):\n    return t.random()\n';
    expect(read(code).memberAt(code.indexOf('random') + 2)?.member.name).toBe('random');
    expect(read(code).memberAt(2)).toBeUndefined();
  });
});
