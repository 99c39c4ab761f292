// Compares the site's version with this command line's.
import manifest from '../../../../package.json' with { type: 'json' };
import { protocolVersion } from '../../../kernel/limits.ts';
import { passed, warning, type Finding } from './finding.ts';
import type { SiteFacts } from './inspect-site.ts';

/** Without being forced, pip keeps any installed build, and --upgrade orders them by their hashes. */
const reinstallCommand = 'pip install --force-reinstall --no-index --find-links dist/site lull';

export function checkVersion({ address, site, health }: SiteFacts): Finding {
  const theirs = `Lull ${health.version ?? 'of an unknown version'}`;
  if (site.protocol === protocolVersion)
    return passed(`The site runs ${theirs}, with this command line's protocol.`);
  const isNewer = site.protocol.localeCompare(protocolVersion, 'en', { numeric: true }) > 0;
  // Builds of one release may differ in their protocols.
  const build = health.version === manifest.version ? `another build of ${theirs},` : theirs;
  return warning(
    `The site runs ${build} with ${isNewer ? 'a newer' : 'an older'} protocol than this command line (${manifest.version}), whose jobs therefore need Chromium.`,
    isNewer
      ? `Install the site's build: ${address.origin}/examples shows how. In the site's clone, run "${reinstallCommand}".`
      : 'Upgrade the site and its store nodes.',
  );
}
