// The version that the command line, the gateway and the Python client must share, and the refusal
// of a site that has another protocol.
import manifest from '../../../package.json' with { type: 'json' };
import { protocolVersion } from '../../protocol/limits.ts';
import { LullError } from '../sdk/errors.ts';
import type { OpenedSite } from './open-site.ts';

/** It includes the protocol, in which builds of one release may differ. */
export const version = `${manifest.version} (protocol ${protocolVersion})`;

/** The site redirects this address to the wheel of its own version. */
export const pipUpgradeCommand = (origin: string): string =>
  `pip install --force-reinstall "lull[deno] @ ${origin}/lull-${manifest.version}-py3-none-any.whl"`;

export interface VersionMismatch {
  readonly problem: string;
  readonly remedy: string;
}

/** Undefined if this client can join the site's network. */
export function versionMismatch({ address, site }: OpenedSite): VersionMismatch | undefined {
  if (site.protocol === protocolVersion) return undefined;
  const { origin } = address;
  const isNewer = site.protocol.localeCompare(protocolVersion, 'en', { numeric: true }) > 0;
  // The site must not control the terminal.
  const theirs = /^[\d.]{1,20}$/.test(site.protocol) ? site.protocol : 'unknown';
  const npm = `npm install --ignore-scripts "./$(npm pack --quiet --allow-remote=all ${origin}/lull.tgz)"`;
  return {
    problem: `${origin} has ${isNewer ? 'a newer' : 'an older'} protocol (${theirs}) than this client, Lull ${version}.`,
    remedy: `${isNewer ? 'Install' : 'Upgrade the site, or install'} the site's version with ${pipUpgradeCommand(origin)} or ${npm}`,
  };
}

/** @throws LullError 'refused' if the site has another protocol */
export function checkSiteVersion(opened: OpenedSite): void {
  const mismatch = versionMismatch(opened);
  if (mismatch !== undefined)
    throw new LullError('refused', `${mismatch.problem} ${mismatch.remedy}`);
}
