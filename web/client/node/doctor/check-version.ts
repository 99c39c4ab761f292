// Compares the site's version with this command line's.
import manifest from '../../../../package.json' with { type: 'json' };
import { protocolVersion } from '../../../kernel/limits.ts';
import { passed, warning, type Finding } from './finding.ts';
import type { SiteFacts } from './inspect-site.ts';

export function checkVersion({ address, site, health }: SiteFacts): Finding {
  const theirs = `Lull ${health.version ?? 'of an unknown version'}`;
  if (site.protocol === protocolVersion)
    return passed(`The site runs ${theirs}, with this command line's protocol.`);
  const isNewer = site.protocol.localeCompare(protocolVersion, 'en', { numeric: true }) > 0;
  return warning(
    `The site runs ${theirs} with ${isNewer ? 'a newer' : 'an older'} protocol than this command line (${manifest.version}), whose jobs therefore need Chromium.`,
    isNewer
      ? `Install the site's version: ${address.origin}/examples shows how.`
      : 'Upgrade the site and its store nodes.',
  );
}
