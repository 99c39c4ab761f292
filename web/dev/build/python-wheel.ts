/// <reference types="node" />
// The Python client as a wheel (PEP 427). It is zipped here, so that building the site needs no
// Python.
import { readdirSync, readFileSync } from 'node:fs';
import { strToU8 } from 'fflate';
import { zipWheel } from '../../../signaling/http/wheel.ts';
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
  return { fileName: `${name}-py3-none-any.whl`, source: zipWheel(files, version) };
}
