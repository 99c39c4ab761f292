import { describe, expect, it } from 'vitest';
import { objectId } from '../../../lib/ids.ts';
import { validateDraft, emptyDraft, type Draft } from './draft.ts';
import {
  draftFromFragment,
  draftFromText,
  draftToFragment,
  draftToText,
} from './draft-serialization.ts';

const draft: Draft = {
  ...emptyDraft,
  name: 'Größe der Zeilen',
  code: { ...emptyDraft.code, js: 'export default (line) => line.length;\n' },
  reduce: 'export default (all) => all.length',
  args: '{"a":1}',
  open: true,
  kind: 'json',
  text: { ...emptyDraft.text, json: '["ä", 2]' },
};

describe('draft serialisation', () => {
  it('round-trips a draft', async () => {
    expect(draftFromText(draftToText(draft))).toEqual(draft);
    expect(await draftFromFragment(await draftToFragment(draft))).toEqual(draft);
    const chunks: Draft = {
      ...emptyDraft,
      name: 'n',
      kind: 'object',
      split: 'chunks',
      chunkKiB: '8',
      text: { ...emptyDraft.text, object: 'ab' },
    };
    expect(draftFromText(draftToText(chunks))).toEqual(chunks);
    const limited: Draft = {
      ...draft,
      totalMinutes: '90',
      itemMinutes: '5',
      memoryMiB: '2048',
      priority: '7',
      keepDays: '30',
    };
    expect(draftFromText(draftToText(limited))).toEqual(limited);
  });

  it('omits the contents of local files', () => {
    const file = new File(['secret'], 'mine.txt');
    const text = draftToText({ ...draft, kind: 'file', file });
    expect(text).not.toContain('secret');
    expect(draftFromText(text)).toMatchObject({
      file: null,
      missing: { file: { name: 'mine.txt', bytes: 6 } },
    });
  });

  it('omits what the form hides', () => {
    const text = draftToText({
      ...draft,
      kind: 'table',
      text: { ...draft.text, table: 'secret', lines: 'secret' },
      tableFile: { name: 'all.csv', bytes: new Uint8Array(3) },
      checked: true,
      checking: { ...draft.checking, module: 'secret' },
    });
    expect(text).not.toContain('secret');
  });

  it('saves the runtime and file names; objects stay linked, local files must be chosen again', () => {
    const files: Draft['files'] = [
      { role: 'data', path: 'a.csv', bytes: 3, from: objectId('ab'.repeat(32)) },
      { role: 'package', path: 'b-1.whl', bytes: 6, from: new File(['secret'], 'b-1.whl') },
      { role: 'program', path: 'tree', bytes: 6, from: new File(['secret'], 'tree.wasm') },
    ];
    const python: Draft = {
      ...draft,
      reduce: '',
      runtime: 'python',
      code: { ...draft.code, python: 'def run(item): pass' },
      files,
    };
    const text = draftToText(python);
    expect(text).not.toMatch(/secret|line\.length/);
    const opened = draftFromText(text);
    expect(opened).toMatchObject({
      runtime: 'python',
      code: { python: 'def run(item): pass', js: emptyDraft.code.js },
    });
    expect(opened.files).toEqual([files[0], { ...files[1], from: null }]);
    expect(validateDraft(opened)).toMatchObject({
      ok: false,
      errors: [{ field: 'Files', message: expect.stringMatching(/^Choose b-1\.whl again/) }],
    });
  });

  it('encodes a link in URL-safe characters', async () => {
    expect(await draftToFragment(draft)).toMatch(/^[\w-]+$/);
  });

  it.each([
    ['{', 'not valid JSON'],
    ['[]', 'not a saved Lull job'],
    ['{"lull":"job","v":2}', 'not a saved Lull job'],
  ])('rejects %s', (text, message) => expect(() => draftFromText(text)).toThrow(message));

  it('rejects a truncated link and a decompression bomb', async () => {
    const whole = await draftToFragment(draft);
    await expect(draftFromFragment(whole.slice(0, 20))).rejects.toThrow('cannot be read');
    const bomb = await draftToFragment({
      ...draft,
      code: { ...draft.code, js: ' '.repeat(25_000_000) },
    });
    expect(bomb.length).toBeLessThan(100_000);
    await expect(draftFromFragment(bomb)).rejects.toThrow('cannot be read');
  });
});
