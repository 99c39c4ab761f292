/// <reference types="node" />
// Builds minimal wheels for tests.
import { readFileSync } from 'node:fs';
import binaryen from 'binaryen';
import { strToU8, zipSync } from 'fflate';

/** `metadata`: more lines of its METADATA, such as 'Requires-Dist: six'. */
export function fakeWheel(
  fileName: string,
  files: Readonly<Record<string, string | Uint8Array>>,
  metadata = '',
): File {
  const [name, version] = fileName.split('-') as [string, string];
  const tag = fileName
    .replace(/\.whl$/, '')
    .split('-')
    .slice(-3)
    .join('-');
  const info = `${name}-${version}.dist-info/`;
  const all = {
    ...files,
    [`${info}METADATA`]: `Metadata-Version: 2.1\nName: ${name}\nVersion: ${version}\n${metadata}\n\nWhat it is.\n`,
    [`${info}WHEEL`]: `Wheel-Version: 1.0\nRoot-Is-Purelib: ${tag.endsWith('any')}\nTag: ${tag}\n`,
    [`${info}RECORD`]: '',
  };
  const packed = zipSync(
    Object.fromEntries(
      Object.entries(all).map(([path, content]) => [
        path,
        typeof content === 'string' ? strToU8(content) : content,
      ]),
    ),
  );
  return new File([packed], fileName);
}

/** A wheel with a compiled module: `import fast; fast.pi(1_000)`. */
export function compiledWheel(): File {
  const module = binaryen.parseText(readFileSync(new URL('fast.wat', import.meta.url), 'utf8'));
  const code = module.emitBinary();
  // The loader reads from the first section how much memory it needs, how aligned, and how many
  // functions it puts into the table.
  const needs = [1, 4, 112, 4, 1, 0];
  const section = [0, 9 + needs.length, 8, ...strToU8('dylink.0'), ...needs];
  const library = Uint8Array.from([...code.subarray(0, 8), ...section, ...code.subarray(8)]);
  return fakeWheel('fast-1.0-cp314-cp314-pyemscripten_2026_0_wasm32.whl', {
    'fast.cpython-314-wasm32-emscripten.so': library,
  });
}
