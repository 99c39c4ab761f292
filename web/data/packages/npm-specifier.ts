// Reads which package an import names, such as `lodash/fp`, `d3@7` or `npm:@turf/area@^7`.
import { isNpmName } from './registry-protocol.ts';

export interface Specifier {
  readonly name: string;
  /** A version, a range or a tag. It is empty if none is named. */
  readonly range: string;
  /** It is empty, or starts with a slash. */
  readonly subpath: string;
}

/** Returns undefined for a path, an address, or anything else that names no package. */
export function parseSpecifier(specifier: string): Specifier | undefined {
  const [, name = '', range = '', subpath = ''] =
    /^(?:npm:)?((?:@[^/@]+\/)?[^/@]+)(?:@([^/]*))?(\/.*)?$/.exec(specifier) ?? [];
  return isNpmName(name) ? { name, range, subpath } : undefined;
}
