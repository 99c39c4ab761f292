import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, test, vi } from 'vitest';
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

type Given = Pick<SharingCase, 'shared'>;
type Say = (text: string) => void;

function commandLine({ shared }: Given, say: Say, mirrored?: Record<string, string>) {
  const flags = Array.isArray(shared)
    ? shared
    : Object.entries(shared).map(([name, path]) => `${path}=${name}`);
  return openSharedFiles(flags, mirrored, new InputFiles(), {
    env: {},
    stderr: { write: say } as NodeJS.WriteStream,
  });
}

async function nodeSdk({ shared }: Given, say: Say) {
  using _warn = vi.spyOn(console, 'warn').mockImplementation(say);
  return await sharedFiles(shared);
}

describe.each([
  ['the command line', commandLine, casesFor('prefixes')],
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

test('sharedFiles refuses an option', async () => {
  const sharing = sharedFiles([join(folder, 'plain')], { hiden: 'skip' } as never);
  await expect(sharing).rejects.toThrow(/^Unknown option "hiden"/);
});

test('a renamed folder joins the files that --outputs mirrors', async () => {
  const shared = [join(folder, 'plain'), `${folder}/data=other`];
  const files = await commandLine({ shared }, vi.fn(), { mirrored: join(folder, 'plain/a') });
  expect(Object.keys(files)).toEqual(['mirrored', 'other/a', 'other/b/c']);
});
