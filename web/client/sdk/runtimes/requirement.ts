// Parses a requirement of a Python script or package (PEP 508), such as
// `pypdf[crypto]>=5; python_version >= "3.9"`.
import { markerHolds } from './environment-marker.ts';

export interface Requirement {
  /** The normalised name. */
  readonly name: string;
  readonly extras: readonly string[];
  /** The specifier, such as '>=1.2,<2'. It is '' if any version will do. */
  readonly versions: string;
  /** The address in `name @ address`. */
  readonly url: string | undefined;
  readonly marker: string | undefined;
}

/** The normalised name of a package or an extra: 'scikit-learn' for Scikit_Learn. */
export const packageName = (name: string): string => name.replaceAll(/[-_.]+/g, '-').toLowerCase();

/** A name and extras, then an address (which may contain a semicolon) or versions, then a marker. */
const form =
  /^([a-z\d](?:[\w.-]*[a-z\d])?)\s*(?:\[([\w\s.,-]*)\]\s*)?(?:@\s*(\S+)\s*|([(<>=!~][^;@]*))?(?:;(.*))?$/i;

/** @throws SyntaxError */
export function parseRequirement(text: string): Requirement {
  const [, name, extras = '', url, versions = '', marker] = form.exec(text.trim()) ?? [];
  if (name === undefined) throw new SyntaxError(`Invalid requirement: ${text}`);
  return {
    name: packageName(name),
    extras: (extras.match(/[\w.-]+/g) ?? []).map(packageName),
    versions: versions.replaceAll(/[\s()]/g, ''),
    url,
    marker,
  };
}

/** @throws SyntaxError if its marker is invalid */
export function appliesOnDonors({ marker }: Requirement, python: string, extra = ''): boolean {
  const normalised = marker?.replaceAll(/\bextra\s*[=!]=\s*["'][^"']*/g, packageName);
  return normalised === undefined || markerHolds(normalised, python, extra);
}

/** The requirement as messages show it, without its marker. */
export const formatRequirement = ({ name, extras, versions }: Requirement): string =>
  `${name}${extras.length > 0 ? `[${extras.join()}]` : ''}${versions}`;
