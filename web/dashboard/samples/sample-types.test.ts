import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { sdkTypes } from '../../dev/build/bundle-declarations.ts';
import { appTemplates } from '../apps/templates.ts';
import { defaultChecking } from '../new-job/draft/checking-draft.ts';
import { emptyDraft } from '../new-job/draft/draft.ts';
import { gallery } from './gallery.ts';
import { similarSentences } from './similar-sentences.ts';
import { templates } from './templates.ts';

test('every module that a form offers passes strict tsc, with the published types', async () => {
  const modules = [
    ['empty', emptyDraft.code.js],
    ['comparison', defaultChecking.module],
    ...appTemplates.map(({ id, code }) => [`app-${id}`, code]),
    ...[...gallery, similarSentences, ...templates].flatMap(({ id, runtime, code, reduce }) => [
      [id, runtime === undefined ? code : ''],
      [`${id}-reduce`, runtime === 'python' ? '' : (reduce ?? '')],
    ]),
  ];
  const folder = mkdtempSync(join(tmpdir(), 'lull-samples-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, code] of modules) writeFileSync(join(folder, `${name}.ts`), code!);
  writeFileSync(join(folder, 'sdk.d.ts'), await sdkTypes());
  writeFileSync(join(folder, 'packages.d.ts'), "declare module '@huggingface/*';");
  const compilerOptions = {
    strict: true,
    noEmit: true,
    target: 'esnext',
    types: [],
    skipLibCheck: true,
    paths: { lull: ['./sdk.d.ts'] },
  };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  const tsc = join(import.meta.dirname, '../../../node_modules/typescript/bin/tsc');
  const { stdout, status } = spawnSync(process.execPath, [tsc], { cwd: folder, encoding: 'utf8' });
  expect({ stdout, status }).toEqual({ stdout: '', status: 0 });
});
