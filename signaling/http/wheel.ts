// Zips the Python client's wheel (PEP 427), for the build and for the addresses of other versions.
import { createHash } from 'node:crypto';
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate';
import { replaceLastEntries } from './zip-entries.ts';

type Files = Readonly<Record<string, Uint8Array>>;

// A fixed time, because the site's version is a hash of its files.
const zip = (files: Files) => zipSync(files, { mtime: new Date(2020, 0, 1) });

/** The RECORD of `files`, after the lines of `earlier` ones. */
function recordOf(files: Files, version: string, earlier: readonly string[] = []): Files {
  const record = `lull-${version}.dist-info/RECORD`;
  const lines = Object.entries(files).map(
    ([path, bytes]) =>
      `${path},sha256=${createHash('sha256').update(bytes).digest('base64url')},${bytes.length}`,
  );
  return { [record]: strToU8([...earlier, ...lines, `${record},,\n`].join('\n')) };
}

/** Adds the RECORD of `files`, in which the folder .dist-info must come last. */
export const zipWheel = (files: Files, version: string): Uint8Array =>
  zip({ ...files, ...recordOf(files, version) });

/** The same code under another version number. Anyone may ask, so the code is not zipped again. */
export function withVersion(wheel: Uint8Array, version: string): Uint8Array {
  const distInfo = /^[^/]+\.dist-info\//;
  const old = Object.entries(unzipSync(wheel, { filter: ({ name }) => distInfo.test(name) }));
  const files: Record<string, Uint8Array> = {};
  let recorded: string[] = [];
  for (const [path, bytes] of old) {
    const [name, text] = [path.replace(distInfo, ''), strFromU8(bytes)];
    if (name === 'RECORD') recorded = text.trimEnd().split('\n').slice(0, -old.length);
    else
      files[`lull-${version}.dist-info/${name}`] =
        name === 'METADATA'
          ? strToU8(text.replace(/^Version: .*$/m, `Version: ${version}`))
          : bytes;
  }
  return replaceLastEntries(wheel, zip({ ...files, ...recordOf(files, version, recorded) }));
}
