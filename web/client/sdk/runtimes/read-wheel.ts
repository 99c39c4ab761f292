// Reads a Python wheel: its target platform, its modules and its requirements.
import { unzipSync } from 'fflate';
import type { PythonBuild } from '../../../data/values/python/pyodide-lock-file.ts';
import { appliesOnDonors, packageName, parseRequirement, type Requirement } from './requirement.ts';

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
  const fitsPython = (tag: string) => {
    const [, kind, minor] = /^(py|cp)3(\d*)$/.exec(tag) ?? [];
    const fitsLater = kind === 'py' || (kind === 'cp' && parts.at(-2) === 'abi3');
    return tag === mine || (fitsLater && Number(minor) <= Number(python.split('.')[1]));
  };
  if (!forPython.split('.').some(fitsPython))
    throw new WheelError(
      `${fileName} was built for another version of Python (${forPython}). Lull runs Python ${python}.`,
    );
  return packageName(parts[0]!);
}

/** `metadata` is the text of its METADATA file. @throws WheelError */
export async function readWheel(
  file: File,
  build: PythonBuild,
): Promise<Wheel & { readonly metadata: string }> {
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
  const text = new TextDecoder().decode(metadata);
  const requires = requirementsIn(text, build).map((one) => one.name);
  return { fileName: file.name, name, modules: [...modules], requires, metadata: text };
}

/** The requirements that apply on donors: the package's own, or those that an `extra` adds. */
export function requirementsIn(
  metadata: string,
  { python }: PythonBuild,
  extra?: string,
): Requirement[] {
  return headersIn(metadata, 'Requires-Dist').flatMap((text) => {
    try {
      const one = parseRequirement(text);
      const isOwn = appliesOnDonors(one, python);
      return (extra === undefined ? isOwn : !isOwn && appliesOnDonors(one, python, extra))
        ? [one]
        : [];
    } catch {
      // The wheel may well work. If it does need the package, its import will name it.
      return [];
    }
  });
}

export const extrasIn = (metadata: string): string[] =>
  headersIn(metadata, 'Provides-Extra').map(packageName);

function headersIn(metadata: string, name: string): string[] {
  const headers = metadata.split(/\r?\n\r?\n/, 1)[0]!.replaceAll(/\r?\n[ \t]+/g, ' ');
  return [...headers.matchAll(new RegExp(`^${name}:(.*)$`, 'gim'))].map(([, text]) => text!.trim());
}
