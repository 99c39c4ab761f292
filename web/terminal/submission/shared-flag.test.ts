import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { screenHiddenFiles } from '../../client/node/hidden-files.ts';
import { sharedFiles } from '../../client/node/shared-files.ts';
import {
  casesFor,
  table,
  type SharingCase,
} from '../../client/node/testing/shared-folder-cases.ts';
import { InputFiles } from '../input/input-files.ts';
import { openSharedFiles } from './shared-flag.ts';

const folder = await mkdtemp(join(tmpdir(), 'lull-shared-'));
afterAll(() => rm(folder, { recursive: true }));
for (const path of table.files) {
  await mkdir(dirname(join(folder, path)), { recursive: true });
  await writeFile(join(folder, path), '');
}
for (const [path, target] of Object.entries(table.links)) await symlink(target, join(folder, path));

type Given = Pick<SharingCase, 'shared' | 'setting' | 'answer'>;
type Say = (text: string) => void;

function commandLine(
  { shared, setting, answer }: Given,
  say: Say,
  mirrored?: Record<string, string>,
) {
  const flags = Array.isArray(shared)
    ? shared
    : Object.entries(shared).map(([name, path]) => `${path}=${name}`);
  return openSharedFiles(flags, mirrored, new InputFiles(), {
    env: { LULL_HIDDEN_FILES: setting },
    stderr: { write: say } as NodeJS.WriteStream,
    async confirm(question) {
      if (answer !== undefined) say(question);
      return answer && answer === 'y';
    },
  });
}

async function nodeSdk({ shared, setting }: Given, say: Say) {
  using _warn = vi.spyOn(console, 'warn').mockImplementation(say);
  vi.stubEnv('LULL_HIDDEN_FILES', setting);
  return await sharedFiles(shared).finally(() => vi.unstubAllEnvs());
}

describe.each([
  ['the command line', commandLine, casesFor('sendsHidden', 'prefixes')],
  ['the SDK in Node', nodeSdk, casesFor()],
])('%s', (_, share, cases) => {
  test.each(cases)('$name', async ({ cwd = '', sent, says = [], error = '', ...given }) => {
    // A test's thread cannot change its working folder.
    using _cwd = vi.spyOn(process, 'cwd').mockReturnValue(join(folder, cwd));
    const said: string[] = [];
    const outcome = await share(given, (text) => said.push(text)).then(
      (files) => Object.keys(files).toSorted(),
      String,
    );
    const refusal: unknown = expect.stringContaining(error);
    expect(outcome).toEqual(sent ?? refusal);
    expect(said).toEqual(says.map((part): unknown => expect.stringContaining(part)));
  });
});

test('sharedFiles refuses an option, and names the setting for hidden files', async () => {
  const sharing = sharedFiles([join(folder, 'plain')], { hiden: 'skip' } as never);
  await expect(sharing).rejects.toThrow(/^Unknown option "hiden".*LULL_HIDDEN_FILES/);
});

test('a renamed folder joins the files that --outputs mirrors', async () => {
  const shared = [join(folder, 'plain'), `${folder}/data=other`];
  const files = await commandLine({ shared }, vi.fn(), { mirrored: join(folder, 'plain/a') });
  expect(Object.keys(files)).toEqual(['mirrored', 'other/a', 'other/b/c']);
});

test('a long list of hidden files starts with the credentials', async () => {
  const warn = vi.fn<Say>();
  const paths = [...Array.from({ length: 30 }, (_, n) => `.${n}`), 'z/.netrc'];
  await screenHiddenFiles('data', paths, { env: {}, hiddenDefault: 'send', warn });
  expect(warn).toHaveBeenCalledWith(expect.stringMatching(/data: z\/\.netrc, .* and 11 more\./));
});
