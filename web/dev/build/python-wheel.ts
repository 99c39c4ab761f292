/// <reference types="node" />
// The Python client as a wheel (PEP 427). It is zipped here, so that building the site needs no
// Python.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { strToU8, zipSync } from 'fflate';
import { buildVersion } from './build-version.ts';

const folder = `${import.meta.dirname}/../../python`;
const read = (path: string) => readFileSync(`${folder}/${path}`);
const project = (key: string) =>
  new RegExp(`^${key} = "(.*)"$`, 'm').exec(read('pyproject.toml').toString())![1]!;
const lines = (...all: string[]) => strToU8(all.map((line) => `${line}\n`).join(''));

export function clientWheel(): { readonly fileName: string; readonly source: Uint8Array } {
  const version = buildVersion();
  const name = `lull-${version}`;
  const paths = readdirSync(`${folder}/lull`, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.py$|^py\.typed$/.test(path))
    .map((path) => `lull/${path.replaceAll('\\', '/')}`);
  const files: Record<string, Uint8Array> = {
    ...Object.fromEntries(paths.toSorted().map((path) => [path, read(path)])),
    [`${name}.dist-info/licenses/LICENSE`]: read('../../LICENSE'),
    [`${name}.dist-info/METADATA`]: lines(
      'Metadata-Version: 2.4',
      'Name: lull',
      `Version: ${version}`,
      `Summary: ${project('description')}`,
      `Requires-Python: ${project('requires-python')}`,
      `License-Expression: ${project('license')}`,
      'License-File: LICENSE',
    ),
    [`${name}.dist-info/WHEEL`]: lines(
      'Wheel-Version: 1.0',
      'Generator: lull',
      'Root-Is-Purelib: true',
      'Tag: py3-none-any',
    ),
  };
  const record = `${name}.dist-info/RECORD`;
  const entries = Object.entries(files).map(
    ([path, bytes]) =>
      `${path},sha256=${createHash('sha256').update(bytes).digest('base64url')},${bytes.length}`,
  );
  // A fixed time, because the site's version is a hash of its files.
  const source = zipSync(
    { ...files, [record]: lines(...entries, `${record},,`) },
    { mtime: new Date(2020, 0, 1) },
  );
  return { fileName: `${name}-py3-none-any.whl`, source };
}
