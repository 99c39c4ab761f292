// The addresses of Lull's npm package and Python wheel, whose names differ from build to build.
import type { BuiltSite } from './site-files.ts';

const wheelPath = /^\/lull-([^/-]+)-py3-none-any\.whl$/;
const tarballPath = /^\/lull(?:-[^/]+)?\.tgz$/;

/** The wheel for any platform. */
export const portableWheelName = (version: string): string => `lull-${version}-py3-none-any.whl`;

/** The build records it in the wheel's name. */
export const packageVersionOf = ({ files }: BuiltSite): string | undefined =>
  [...files.keys()].map((path) => wheelPath.exec(path)?.[1]).find(Boolean);

/** Where this build's package is, if `path` names the package of any version. */
export function currentPackagePath(path: string, version: string): string | undefined {
  if (wheelPath.test(path)) return `/${portableWheelName(version)}`;
  return tarballPath.test(path) ? `/lull-${version}.tgz` : undefined;
}

/** The version that `path` names, if it is a wheel's. */
export const wheelVersionIn = (path: string): string | undefined =>
  /^\d[\w.+]{0,63}$/.exec(wheelPath.exec(path)?.[1]?.replace(/%2B/i, '+') ?? '')?.[0];
