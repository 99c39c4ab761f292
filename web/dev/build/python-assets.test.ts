import ownLock from 'pyodide/pyodide-lock.json' with { type: 'json' };
import { expect, test } from 'vitest';
import { packageFolderUrl, type LockFile } from '../../data/values/python/pyodide-lock-file.ts';
import { pythonLockFile } from './python-assets.ts';

test('sites serve every package of the interpreter’s release, from the release that has it', async () => {
  const bytes = (await pythonLockFile())['packages/pyodide-lock.json']!;
  const { packages } = JSON.parse(new TextDecoder().decode(bytes)) as LockFile;
  expect(Object.keys(ownLock.packages).filter((name) => !(name in packages))).toEqual([]);
  expect(packageFolderUrl(packages['numpy']!)).toContain('/v314.0.3/');
  expect(packageFolderUrl(packages['inspice']!)).toContain('/v314.0.8/');
  expect(packageFolderUrl(packages['inspice']!, 'https://mirror.example/')).toBe(
    'https://mirror.example/',
  );
});
