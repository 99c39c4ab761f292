// Implements `lull start`: serves a site, and supervises its stores, until interrupted.
import { serve } from '../../../signaling/serve.ts';
import { builtFile } from '../../client/node/built-files.ts';
import { labelFolder } from '../../client/node/network-folder.ts';
import { defaultSiteUrl, memberHeaders, networkOf, parseSiteUrl } from '../../client/node/site.ts';
import { fingerprintOf, openNetworkKey } from '../../client/node/store/network-key.ts';
import { operatorFolderIn, recordOperatorFolder } from '../../client/node/store/operator-folder.ts';
import { privateFolder } from '../../client/node/store/store-folder.ts';
import { deferred } from '../../client/sdk/lib/deferred.ts';
import { inviteFragment } from '../../kernel/lib/identity/invite-link.ts';
import type { KeyFingerprint } from '../../kernel/lib/identity/rotatable-key.ts';
import type { ServeCommand, StoredNetwork } from '../commands/site.ts';
import { untilInterrupted, exitCodes, type CommandContext } from '../command-context.ts';
import { publicSite } from './public-site.ts';
import { copySiteKey, siteFolder, siteIdentity } from './site-folder.ts';
import { superviseStore } from './store.ts';
import { waitForSite } from './wait-for-site.ts';

export async function runSite(command: ServeCommand, context: CommandContext): Promise<number> {
  const { port, lan, publicUrl, store } = command;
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
  const states = Object.fromEntries(store?.networks.map((each) => [each, 'starting']) ?? []);
  // The key is in a folder that may depend on the server's port.
  const invite = deferred<KeyFingerprint | undefined>();
  if (!store?.networks.includes('private')) invite.resolve(undefined);
  const onlyNetwork = deferred<string>();
  const storeIdentities = new Set<string>();
  const server = await serve(
    {
      environment,
      lan,
      identity,
      invite: invite.promise,
      ...(command.isPrivate && { onlyNetwork: onlyNetwork.promise }),
      storeStates: () => states,
      storeIdentities,
      ...(store && { folderAt: async (url) => site?.directory ?? folderAt(url) }),
    },
    builtFile('.'),
  ).catch((error: Error) => console.error(error.message));
  if (server === undefined) return exitCodes.failed;
  if (site?.isBehindProxy) console.log(`Forward ${publicUrl} to that address, with WebSockets.`);
  const checked = command.isPrivate ? '"<the invite link>"' : publicUrl;
  if (site !== undefined) console.log(`Check the site with: npx lull doctor ${checked}`);

  const ending = new AbortController();
  const storeContext = { ...context, signal: AbortSignal.any([context.signal, ending.signal]) };
  let stores: Promise<void>[] = [];
  try {
    if (store !== undefined) {
      const folder = server.folder!;
      if (store.directory === undefined) await copySiteKey(folder, env);
      // The server's own certificate is valid only for the public name.
      const address = parseSiteUrl(site?.isBehindProxy === false ? publicUrl! : server.url);
      const key = store.networks.includes('private') ? await openNetworkKey(folder) : null;
      if (key !== null) {
        const member = { ...address, networkKey: key };
        onlyNetwork.resolve(await networkOf(member));
        invite.resolve(await fingerprintOf(key));
        printInvite(publicUrl ?? server.printedUrl, key, await memberHeaders(member), command);
      }
      const runStoreOf = async (network: StoredNetwork) => {
        const networkKey = network === 'private' ? key : null;
        const opened = await waitForSite({ ...address, networkKey }, storeContext);
        if (opened === undefined) return;
        const options = {
          folder: network === 'private' ? privateFolder(folder) : folder,
          quotaMiB: store.quotaMiB,
          publicUrl,
          onLocked: async () => {
            await labelFolder(folder, address, identity?.id);
            await recordOperatorFolder(folder, operator);
          },
          onJoined: (joined: string) => storeIdentities.add(joined),
          onState: (state: string) => (states[network] = state),
        };
        await superviseStore(opened, options, storeContext);
      };
      stores = store.networks.map(runStoreOf);
    }
    await Promise.all([untilInterrupted(context.signal), ...stores]);
  } finally {
    ending.abort();
    await Promise.allSettled(stores);
    await server.close();
  }
  return exitCodes.success;
}

function printInvite(
  origin: string,
  key: string,
  headers: Readonly<Record<string, string>>,
  { lan, isPrivate, invitation }: ServeCommand,
): void {
  const fragment = inviteFragment({ key, name: invitation.name }, invitation);
  if (lan)
    console.log(
      `That address and its QR code ${isPrivate ? 'admit nobody without the invite link' : 'lead to the public network'}.`,
    );
  console.log(`Invite link, for donors and as LULL_URL: ${origin}/${fragment}`);
  if (fragment.includes('&')) console.log('In a shell, put the link in quotes.');
  console.log("This server knows the network's key, so it can read its jobs and files.");
  console.log(
    isPrivate
      ? `To read /metrics, send this header: ${Object.entries(headers).flat().join(': ')}`
      : 'Without the link, anyone can still join the public network, use the relay and the package cache, and read /metrics. To refuse them, use --private instead of --invite.',
  );
}
