import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { SubmitCommand } from '../commands/submit.ts';
import { InputFiles } from '../input/input-files.ts';
import { parseArguments } from '../parse-arguments.ts';
import { loadProgram } from './load-program.ts';

/** Shares a folder with these files, which is itself hidden. */
async function share(paths: readonly string[], setting = '', answer?: boolean) {
  const folder = await mkdtemp(join(tmpdir(), 'lull-hidden-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const path of ['job.py', ...paths.map((inner) => `.data/${inner}`)]) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), '');
  }
  const argv = ['map', join(folder, 'job.py'), '--quiet', '--shared', `${folder}/.data=.`];
  let stderr = '';
  const { shared } = await loadProgram(
    parseArguments(argv, {}) as SubmitCommand,
    new InputFiles(),
    {
      env: { LULL_HIDDEN_FILES: setting },
      stderr: { write: (text: string) => (stderr += text) } as unknown as NodeJS.WriteStream,
      confirm: async () => answer,
    },
  );
  return { sent: Object.keys(shared), named: /\.data: (.*)\. To leave them out/.exec(stderr)?.[1] };
}

const everything = ['.env', '.git/HEAD', '.git/config', 'a/.zarray', 'b'];

test.each([
  ['', undefined, everything, '.env, .git/, a/.zarray'],
  ['', true, everything, '.env, .git/, a/.zarray'],
  ['', false, ['a/.zarray', 'b'], 'a/.zarray'],
  ['send', false, everything, '.env, .git/, a/.zarray'],
  ['skip', true, ['b'], undefined],
])(
  'hidden files are never sent silently (setting "%s", answer %s)',
  async (setting, answer, sent, named) => {
    expect(await share(everything, setting, answer)).toEqual({ sent, named });
  },
);

test('a long list starts with the credentials', async () => {
  const { named } = await share([...Array.from({ length: 30 }, (_, n) => `.${n}`), 'z/.netrc']);
  expect(named).toMatch(/^z\/\.netrc, .* and 11 more$/);
});

test('a misspelt setting is refused', async () => {
  await expect(share(everything, 'skp')).rejects.toThrow('"send" or "skip"');
});
