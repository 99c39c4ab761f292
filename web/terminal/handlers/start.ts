// Implements `lull start`: serves a site, and supervises its store, until interrupted.
import { serve } from '../../../signaling/serve.ts';
import { builtFile } from '../../client/node/built-files.ts';
import { labelFolder } from '../../client/node/network-folder.ts';
import { defaultSiteUrl, memberHeaders, networkOf, parseSiteUrl } from '../../client/node/site.ts';
import { fingerprintOf, openNetworkKey } from '../../client/node/store/network-key.ts';
import { operatorFolderIn, recordOperatorFolder } from '../../client/node/store/operator-folder.ts';
import { privateFolder } from '../../client/node/store/store-folder.ts';
import { deferred } from '../../client/sdk/lib/deferred.ts';
import { inviteFragment } from '../../lib/identity/invite-link.ts';
import type { KeyFingerprint } from '../../lib/identity/rotatable-key.ts';
import type { ServeCommand } from '../commands/site.ts';
import type { StoreSettings } from '../commands/store.ts';
import { untilInterrupted, exitCodes, type CommandContext } from '../command-context.ts';
import { publicSite } from './public-site.ts';
import { copySiteKey, siteFolder, siteIdentity } from './site-folder.ts';
import { superviseStore } from './store.ts';
import { waitForSite } from './wait-for-site.ts';

export async function runSite(command: ServeCommand, context: CommandContext): Promise<number> {
  const { port, lan, publicUrl, store, isPrivate } = command;
  const env = { ...context.env, ...(port !== undefined && { PORT: port }) };
  const identity = await siteIdentity(command, env);
  const folderAt = (url: string) => siteFolder(store?.directory, url, identity?.id, env);
  const local = new URL(defaultSiteUrl);
  if (env['PORT']) local.port = env['PORT'];
  const site =
    publicUrl === undefined ? undefined : publicSite(publicUrl, await folderAt(local.href), env);
  const directory = site?.directory ?? store?.directory;
  const operator = context.env['OPERATOR_DIRECTORY'] || (directory && operatorFolderIn(directory));
  const environment = { ...(site?.environment ?? env), OPERATOR_DIRECTORY: operator };
  const network = isPrivate ? 'private' : 'public';
  const states: Record<string, string> = store ? { [network]: 'starting' } : {};
  // The key is in a folder that may depend on the server's port.
  const invite = deferred<KeyFingerprint>();
  const onlyNetwork = deferred<string>();
  const storeIdentities = new Set<string>();
  const server = await serve(
    {
      environment,
      lan,
      identity,
      ...(isPrivate && { invite: invite.promise, onlyNetwork: onlyNetwork.promise }),
      storeStates: () => states,
      storeIdentities,
      ...(store && { folderAt: async (url) => site?.directory ?? folderAt(url) }),
    },
    builtFile('.'),
  ).catch((error: Error) => console.error(error.message));
  if (server === undefined) return exitCodes.failed;
  if (site?.isBehindProxy) console.log(`Forward ${publicUrl} to that address, with WebSockets.`);
  const checked = isPrivate ? '"<the invite link>"' : publicUrl;
  if (site !== undefined) console.log(`Check the site with: npx lull doctor ${checked}`);

  const keepStore = async (
    folder: string,
    { directory: named, quotaMiB, notify }: StoreSettings,
  ) => {
    if (named === undefined) await copySiteKey(folder, env);
    // The server's own certificate is valid only for the public name.
    const address = parseSiteUrl(site?.isBehindProxy === false ? publicUrl! : server.url);
    const networkKey = isPrivate ? await openNetworkKey(folder) : null;
    const member = { ...address, networkKey };
    if (networkKey !== null) {
      onlyNetwork.resolve(await networkOf(member));
      invite.resolve(await fingerprintOf(networkKey));
      printInvite(publicUrl ?? server.printedUrl, networkKey, await memberHeaders(member), command);
    }
    const opened = await waitForSite(member, context);
    if (opened === undefined) return;
    const options = {
      folder: isPrivate ? privateFolder(folder) : folder,
      quotaMiB,
      notify,
      publicUrl,
      onLocked: async () => {
        await labelFolder(folder, address, identity?.id);
        await recordOperatorFolder(folder, operator);
      },
      onJoined: (joined: string) => storeIdentities.add(joined),
      onState: (state: string) => (states[network] = state),
    };
    await superviseStore(opened, options, context);
  };
  try {
    if (store !== undefined) await keepStore(server.folder!, store);
    await untilInterrupted(context.signal);
  } finally {
    await server.close();
  }
  return exitCodes.success;
}

function printInvite(
  origin: string,
  key: string,
  headers: Readonly<Record<string, string>>,
  { lan, invitation }: ServeCommand,
): void {
  const fragment = inviteFragment({ key, name: invitation.name }, invitation);
  if (lan) console.log('That address and its QR code admit nobody without the invite link.');
  console.log(`Invite link, for donors and as LULL_URL: ${origin}/${fragment}`);
  if (fragment.includes('&')) console.log('In a shell, put the link in quotes.');
  console.log("This server knows the network's key, so it can read its jobs and files.");
  console.log(`To read /metrics, send this header: ${Object.entries(headers).flat().join(': ')}`);
}
