// Builds minimal wheels for tests.
import { strToU8, zipSync } from 'fflate';
import { fastExtension } from './side-modules.ts';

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

export const compiledWheelName = (name: string): string =>
  `${name}-1.0-cp314-cp314-pyemscripten_2026_0_wasm32.whl`;

/** A wheel with a compiled module: `import fast; fast.pi(1_000)`. */
export const compiledWheel = (): File =>
  fakeWheel(compiledWheelName('fast'), {
    'fast.cpython-314-wasm32-emscripten.so': fastExtension(),
  });
