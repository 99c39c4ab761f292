// Reads a Python wheel: its target platform, its modules and its requirements.
import { unzipSync } from 'fflate';
import type { PythonBuild } from '../../../data/values/python/pyodide-lock-file.ts';
import { markerHolds } from './environment-marker.ts';

export interface Wheel {
  readonly fileName: string;
  /** The normalised name: 'scikit-learn' for Scikit_Learn. */
  readonly name: string;
  /** The top-level modules that it provides. */
  readonly modules: readonly string[];
  /** The normalised names of its dependencies. */
  readonly requires: readonly string[];
}

/** An unusable wheel. The message is user-facing. */
export class WheelError extends Error {}

export const packageName = (name: string): string => name.replaceAll(/[-_.]+/g, '-').toLowerCase();

/** @throws WheelError if a browser's Python cannot use a wheel of this name */
export function checkWheelName(
  fileName: string,
  { abi_version: abi, python }: PythonBuild,
): string {
  const parts = fileName.replace(/\.whl$/i, '').split('-');
  if (!/\.whl$/i.test(fileName) || parts.length < 5)
    throw new WheelError(
      `"${fileName}" is not a wheel. Wheels have names like six-1.17.0-py2.py3-none-any.whl; get one with \`pip download\`.`,
    );
  const [forPython, , platform] = parts.slice(-3) as [string, string, string];
  const mine = `cp${python.split('.').slice(0, 2).join('')}`;
  const expectedTag = `${mine}-${mine}-pyemscripten_${abi}_wasm32`;
  if (
    !platform
      .split('.')
      .some(
        (one) =>
          one === 'any' || one === `pyemscripten_${abi}_wasm32` || one === `pyodide_${abi}_wasm32`,
      )
  ) {
    const other = /emscripten|pyodide/.test(platform)
      ? 'another version of Pyodide'
      : `another system (${platform})`;
    throw new WheelError(
      `${fileName} was built for ${other}. Lull needs the one that ends in ${expectedTag}.whl, or in none-any.whl.`,
    );
  }
  if (
    !forPython
      .split('.')
      .some(
        (one) =>
          one === 'py3' ||
          one === mine ||
          (/^cp3\d+$/.test(one) && parts.at(-2) === 'abi3') ||
          one === `py${mine.slice(2)}`,
      )
  )
    throw new WheelError(
      `${fileName} was built for another version of Python (${forPython}). Lull runs Python ${python}.`,
    );
  return packageName(parts[0]!);
}

/** @throws WheelError */
export async function readWheel(file: File, build: PythonBuild): Promise<Wheel> {
  const name = checkWheelName(file.name, build);
  const modules = new Set<string>();
  let metadata: Uint8Array | undefined;
  try {
    const read = unzipSync(new Uint8Array(await file.arrayBuffer()), {
      filter: ({ name: path }) => {
        if (/^[^/]+\.dist-info\/METADATA$/.test(path)) return true;
        // A module is a folder, a file, or compiled: fast.cpython-314-wasm32-emscripten.so.
        const top = /^(\p{XID_Continue}+)(?:\/|\.py$|\.[\w-]*\.?so$)/u.exec(path);
        if (top !== null) modules.add(top[1]!);
        return false;
      },
    });
    metadata = Object.values(read)[0];
  } catch {
    // Reported below.
  }
  if (metadata === undefined)
    throw new WheelError(`${file.name} is damaged or is not a wheel. Download it again.`);
  const requires = requirementsIn(new TextDecoder().decode(metadata), build).map((one) => one.name);
  return { fileName: file.name, name, modules: [...modules], requires };
}

/** A name, then extras with a version or a URL (which may contain a semicolon), then a marker. */
const requirement = /^Requires-Dist:\s*([\w.-]+)([^;@\r\n]*)(?:@ *\S+ *)?(?:;(.*))?$/gim;

/** Those that apply on donors. `versions` is the text after the name, such as '>=1.2'. */
export function requirementsIn(
  metadata: string,
  { python }: PythonBuild,
): { name: string; versions: string }[] {
  const headers = metadata.split(/\r?\n\r?\n/, 1)[0]!.replaceAll(/\r?\n[ \t]+/g, ' ');
  return [...headers.matchAll(requirement)].flatMap(([, name, versions, marker]) => {
    try {
      const applies = marker === undefined || markerHolds(marker, python);
      return applies ? [{ name: packageName(name!), versions: versions!.trim() }] : [];
    } catch {
      // The wheel may well work. If it does need the package, its import will name it.
      return [];
    }
  });
}
