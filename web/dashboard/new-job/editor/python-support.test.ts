import { EditorState } from '@codemirror/state';
import type { EditorView } from '@codemirror/view';
import { expect, onTestFinished, test, vi } from 'vitest';
import { pythonLanguage } from './python-support.ts';

function messagesFor(expression: string): string[] {
  // The parser's time budget must not depend on the machine's load.
  const now = vi.spyOn(Date, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const language = pythonLanguage('run');
  const doc = `def run(item, task):\n    return ${expression}\n`;
  const state = EditorState.create({ doc, extensions: language.extensions });
  return language.check({ state } as EditorView).map(({ message }) => message);
}

test.each(['1.', '[1., 2_0.] * 3', '1. if item else 1.e-3'])(
  'a float may end in its point: %s',
  (expression) => {
    expect(messagesFor(expression)).toEqual([]);
  },
);

test.each(['item1.', '1.5.', '1. +'])('other misplaced points are errors: %s', (expression) => {
  expect(messagesFor(expression)).toContain('Invalid Python syntax.');
});
