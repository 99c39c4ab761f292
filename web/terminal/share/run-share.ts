// Implements `lull share`: a private site with its store, a tunnel to it, and the link. Programs on
// this machine use the site's own address, so a new public address restarts nothing.
import { join, resolve } from 'node:path';
import { formatLanInstructions } from '../../../signaling/lan/lan-setup.ts';
import { startSite, type StartedSite } from '../../../signaling/serve.ts';
import { terminalQrCode } from '../../../signaling/lan/terminal-qr-code.ts';
import { builtFile } from '../../client/node/built-files.ts';
import { storesFolder } from '../../client/node/folders.ts';
import { openSite } from '../../client/node/open-site.ts';
import {
  advertiseSharedSite,
  findSharedSite,
  sharedSiteFile,
} from '../../client/node/shared-site.ts';
import { networkOf, siteLinkOf, type SiteAddress } from '../../client/node/site.ts';
import { fingerprintOf, openNetworkKey } from '../../client/node/store/network-key.ts';
import { operatorFolderIn, recordOperatorFolder } from '../../client/node/store/operator-folder.ts';
import { privateFolder } from '../../client/node/store/store-folder.ts';
import { LullError, messageOf } from '../../client/sdk/errors.ts';
import { inviteFragment } from '../../lib/identity/invite-link.ts';
import { stderrReporter, untilInterrupted, type CommandContext } from '../command-context.ts';
import type { ShareCommand } from '../commands/share.ts';
import { superviseStore } from '../handlers/store.ts';
import { probeTunnel } from './probe-tunnel.ts';
import { VisitorLog } from './visitor-log.ts';
import { outsideServices, shareEnvironment } from './share-settings.ts';
import { keepTunnel } from './tunnel-keeper.ts';
import { runTunnelProcess } from './tunnel-process.ts';
import { chooseTunnels, tailscale, tunnelCommand } from './tunnel-programs.ts';

const nextSteps = [
  'On this machine, "python -m lull script.py" and Lull\'s commands now use your donors.',
  '"lull open" shows your jobs. Press Ctrl-C to stop sharing.',
].join('\n');

/** Runs the site and its tunnel until it is stopped. @throws LullError, UsageError */
export async function runShare(command: ShareCommand, context: CommandContext): Promise<void> {
  const { env } = context;
  const report = stderrReporter(context);
  const programs = command.lan ? [] : chooseTunnels(command.tunnel, env);
  if ((await findSharedSite(env)) !== undefined)
    throw new LullError(
      'refused',
      `"lull share" is already running, and its terminal shows the link. If it is not, delete ${sharedSiteFile(env)}.`,
    );

  const folder = resolve(command.directory ?? join(storesFolder(env), 'share'));
  const key = await openNetworkKey(folder);
  const invite = await fingerprintOf(key);
  const operator = env['OPERATOR_DIRECTORY'] || operatorFolderIn(folder);
  const environment = { ...shareEnvironment(command, env), OPERATOR_DIRECTORY: operator };
  const visitors = new VisitorLog(console.log);
  const storeStates = { private: 'starting' };
  const storeIdentities = new Set<string>();
  let tunnelOrigin: string | undefined;
  const server = await startSite(
    {
      environment,
      lan: command.lan,
      invite: Promise.resolve(invite),
      onlyNetwork: networkOf({ networkKey: key }),
      tunnelOrigin: () => tunnelOrigin,
      onVisit: (visitor) => visitors.onVisit(visitor),
      storeStates: () => storeStates,
      storeIdentities,
      folderAt: async () => folder,
    },
    builtFile('.'),
  ).catch((error: Error) => Promise.reject(new LullError('refused', error.message)));

  const address: SiteAddress = { origin: server.url, networkKey: key };
  const { invitation } = command;
  const fragment = inviteFragment({ key, name: invitation.name }, invitation);
  const ending = new AbortController();
  const signal = AbortSignal.any([context.signal, ending.signal]);

  const keepStore = async () =>
    superviseStore(
      await openSite(address, env, signal),
      {
        folder: privateFolder(folder),
        quotaMiB: command.quotaMiB,
        notify: command.notify,
        publicUrl: server.printedUrl,
        linkOrigin: () => tunnelOrigin ?? server.printedUrl,
        isQuiet: true,
        onLocked: () => recordOperatorFolder(folder, operator),
        onJoined: (identity) => storeIdentities.add(identity),
        onNames: (names) => visitors.onNames(names),
        onState: (state) => (storeStates.private = state),
      },
      { ...context, signal },
    );
  const onAddress = (origin: string, hasAnswered: boolean) => {
    const previous = tunnelOrigin;
    tunnelOrigin = origin;
    if (origin === previous) return hasAnswered ? console.log('The link works.') : undefined;
    console.log(`\n${terminalQrCode(`${origin}/${fragment}`, context.stdout.isTerminal)}\n`);
    console.log(
      previous === undefined
        ? `Send this link to your donors:\n${origin}/${fragment}\n\n${nextSteps}`
        : `The address has changed. Your scripts and jobs carry on, but your donors need the new link:\n${origin}/${fragment}\n`,
    );
  };
  const openTunnel = async () => {
    for (const [at, program] of programs.entries()) {
      if (signal.aborted) return;
      const tunnel = await tunnelCommand(program, server.port, folder, env);
      const choice =
        command.tunnel === undefined && program.name === tailscale.name
          ? ' For a link without an account, add --tunnel cloudflared.'
          : '';
      console.log(`Opening a tunnel with ${program.name}.${choice}`);
      if (at > 0) console.log(program.disclosure);
      await keepTunnel(
        {
          program,
          hasAlternative: at < programs.length - 1,
          fixedOrigin: command.publicUrl,
          run: (onLine, stop) => runTunnelProcess(tunnel.words, tunnel.env, onLine, stop),
          probe: (origin) => probeTunnel(origin, invite.key, env),
          hasVisitors: () => visitors.hasVisitors,
          onAddress,
          report,
        },
        signal,
      );
    }
  };

  const work: Promise<unknown>[] = [];
  let withdraw: (() => Promise<void>) | undefined;
  try {
    withdraw = await advertiseSharedSite(
      { link: siteLinkOf(address), certificate: server.fingerprint },
      env,
    ).catch((error: unknown) => {
      report(`Scripts cannot find this site, so set LULL_URL to its link: ${messageOf(error)}`);
      return undefined;
    });
    const services = [programs[0]?.disclosure ?? [], outsideServices(environment)].flat();
    console.log(`Your private site keeps its jobs and files in ${folder}`);
    if (services.length > 0) console.log(['Outside services:', ...services].join('\n- '));
    // Pools need no store, so a machine on which it cannot run can still share.
    work.push(
      keepStore().catch((error: unknown) => {
        if (!signal.aborted) report(`Only your donors' tabs keep jobs. ${messageOf(error)}`);
      }),
    );
    if (command.lan) printLanLink(server, fragment, context);
    else work.push(openTunnel());
    await Promise.all([untilInterrupted(signal), ...work]);
  } finally {
    ending.abort();
    await withdraw?.();
    await Promise.allSettled(work);
    await server.close();
  }
}

function printLanLink(server: StartedSite, fragment: string, { stdout }: CommandContext): void {
  const link = `${server.printedUrl}/${fragment}`;
  console.log(formatLanInstructions(server.lan!, link, stdout.isTerminal));
  console.log(`\nSend this link to your donors:\n${link}\n`);
  console.log(
    `Scripts on other machines need it as LULL_URL, with LULL_CERTIFICATE=${server.fingerprint}`,
  );
  console.log(nextSteps);
}
