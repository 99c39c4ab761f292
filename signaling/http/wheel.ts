// Zips the Python client's wheel (PEP 427), for the build and for the addresses of other versions.
import { createHash } from 'node:crypto';
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate';

/** Adds the RECORD of `files`. A `level` of 0 does not compress. */
export function zipWheel(
  files: Readonly<Record<string, Uint8Array>>,
  version: string,
  level: 0 | 6 = 6,
): Uint8Array {
  const record = `lull-${version}.dist-info/RECORD`;
  const entries = Object.entries(files).map(
    ([path, bytes]) =>
      `${path},sha256=${createHash('sha256').update(bytes).digest('base64url')},${bytes.length}\n`,
  );
  // A fixed time, because the site's version is a hash of its files.
  return zipSync(
    { ...files, [record]: strToU8(`${entries.join('')}${record},,\n`) },
    { mtime: new Date(2020, 0, 1), level },
  );
}

/** The same code under another version number. */
export function withVersion(wheel: Uint8Array, version: string): Uint8Array {
  const files: Record<string, Uint8Array> = {};
  for (const [path, bytes] of Object.entries(unzipSync(wheel))) {
    if (path.endsWith('.dist-info/RECORD')) continue;
    files[path.replace(/^[^/]+\.dist-info\//, `lull-${version}.dist-info/`)] = path.endsWith(
      '.dist-info/METADATA',
    )
      ? strToU8(strFromU8(bytes).replace(/^Version: .*$/m, `Version: ${version}`))
      : bytes;
  }
  return zipWheel(files, version, 0);
}
