import { python } from '@codemirror/lang-python';
import { EditorState } from '@codemirror/state';
import { expect, onTestFinished, test, vi } from 'vitest';
import { syntaxErrors } from './language-support.ts';

test('checks the entire script even if the editor has parsed only its start', () => {
  // The parser's time budget must not depend on the machine's load.
  const now = vi.spyOn(Date, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const script = `rates = [\n${'    (1, 2),\n'.repeat(500)}]\n`;
  const errorsIn = (doc: string) =>
    syntaxErrors({ state: EditorState.create({ doc, extensions: python() }) }, 'Python');
  expect(errorsIn(script)).toEqual([]);
  expect(errorsIn(`${script}def (:`)[0]?.from).toBeGreaterThan(script.length);
});
