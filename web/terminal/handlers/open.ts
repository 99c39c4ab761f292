// Implements `lull open`.
import { readOrCreateIdentity } from '../../client/node/identity-file.ts';
import { openSite } from '../../client/node/open-site.ts';
import { defaultSiteUrl, parseSiteUrl } from '../../client/node/site.ts';
import { controlFragment } from '../../lib/identity/control-link.ts';
import { parseInvite } from '../../lib/identity/invite-link.ts';
import { markedLink } from '../../lib/identity/private-link.ts';
import { exitCodes, stderrReporter, type CommandContext } from '../command-context.ts';
import type { OpenCommand } from '../commands/open.ts';
import { openInBrowser } from '../output/open-in-browser.ts';

/** @throws LullError */
export async function openDashboard(
  { url = defaultSiteUrl, identityFile, id, print }: OpenCommand,
  context: CommandContext,
): Promise<number> {
  const report = stderrReporter(context);
  // Whatever else listens at that address must not get the identity.
  const { address } = await openSite(parseSiteUrl(url), context.env, context.signal);
  const invite = parseInvite(new URL(url).hash);
  const page = `${address.origin}/jobs${id === undefined ? '' : `/${id}`}`;
  const link =
    markedLink(page, address.networkKey) +
    controlFragment({
      secret: await readOrCreateIdentity(identityFile),
      invite: typeof invite === 'object' ? invite : undefined,
    });
  if (!print && (await openInBrowser(link, context.env))) {
    report(`Opening ${page} in your browser. If nothing appears, add --print.`);
    return exitCodes.success;
  }
  // Other output may be a log.
  if (!print && !context.stdout.isTerminal) {
    report('No browser was found. To get a link for another machine, add --print.');
    return exitCodes.failed;
  }
  report('Open this link in your own browser. Keep it secret: whoever has it can act as you.');
  await context.stdout.write(`${link}\n`);
  return exitCodes.success;
}
