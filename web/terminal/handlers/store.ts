// Implements `lull store`: supervises a store node until interrupted.
import { resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { backoffMs } from '../../lib/async/backoff.ts';
import { checkSiteVersion } from '../../client/node/version.ts';
import { storesFolder } from '../../client/node/folders.ts';
import { findNetworkFolder, labelFolder } from '../../client/node/network-folder.ts';
import { startNotifier, type NotifySettings } from '../../client/node/notify/start-notifier.ts';
import type { OpenedSite } from '../../client/node/open-site.ts';
import { fetchSiteId } from '../../client/node/site-identity.ts';
import { parseSiteUrl, siteLinkOf } from '../../client/node/site.ts';
import { hasLoopbackStun, withPublicStun } from '../../client/node/store/public-stun.ts';
import { isDiskFull } from '../../client/node/store/store-folder.ts';
import type { ChosenName, StoreEvent } from '../../client/node/store/store-messages.ts';
import { isRunning, runStoreProcess } from '../../client/node/store/store-process.ts';
import {
  diskFull,
  StoreError,
  storeRemedies,
  type StoreStatus,
} from '../../client/node/store/store-status.ts';
import { LullError } from '../../client/sdk/errors.ts';
import type { StoreCommand } from '../commands/store.ts';
import { exitCodes, stderrReporter, type CommandContext } from '../command-context.ts';
import { extendOwnJobs } from './extend-own-jobs.ts';
import { waitForSite } from './wait-for-site.ts';

const restartDelayMs = { first: 1_000, max: 60_000 };

interface StoreOptions {
  readonly folder: string;
  readonly quotaMiB: number;
  /** The address at which other machines reach the site. */
  readonly publicUrl?: string | undefined;
  readonly notify?: NotifySettings | undefined;
  /** Returns the address that notifications link to, if it is not always `publicUrl`. */
  readonly linkOrigin?: () => string;
  /** Called when the store has locked its folder. Until then, another site could adopt it. */
  readonly onLocked: () => Promise<void>;
  /** Whether to say nothing when the store has joined. */
  readonly isQuiet?: boolean;
  readonly onJoined?: (identity: string) => void;
  readonly onNames?: (names: readonly ChosenName[]) => void;
  readonly onState?: (state: StoreStatus['state']) => void;
}

/** @throws LullError if the store cannot be started */
export async function runStore(
  { url, directory, quotaMiB, notify }: StoreCommand,
  context: CommandContext,
): Promise<number> {
  const opened = await waitForSite(parseSiteUrl(url), context);
  if (opened === undefined) return exitCodes.success;
  const { address } = opened;
  const siteId = await fetchSiteId(address);
  const folder = resolve(
    directory ?? (await findNetworkFolder(storesFolder(context.env), address, siteId, isRunning)),
  );
  const onLocked = async () =>
    directory === undefined ? labelFolder(folder, address, siteId) : undefined;
  await superviseStore(opened, { folder, quotaMiB, notify, onLocked }, context);
  return context.signal.aborted ? exitCodes.success : exitCodes.failed;
}

/**
 * Restarts the store when it fails. Resolves if it is too damaged to run, or when interrupted.
 * @throws LullError if its folder, its version or its invite link is wrong
 */
export async function superviseStore(
  opened: OpenedSite,
  {
    folder,
    quotaMiB,
    publicUrl = opened.address.origin,
    notify,
    linkOrigin = () => publicUrl,
    isQuiet = false,
    onLocked,
    onJoined,
    onNames,
    onState,
  }: StoreOptions,
  context: CommandContext,
): Promise<void> {
  const { signal } = context;
  const report = stderrReporter(context);
  const address = { ...opened.address, proxy: opened.address.proxy?.href };
  checkSiteVersion(opened);
  const site = withPublicStun(opened.site, address.origin, publicUrl);
  // A self-signed site serves only its local network.
  if (hasLoopbackStun(site) && site.fingerprint === null)
    report(
      'Other networks may not reach this store directly. Pass the site\'s public address to "lull start --public" or "lull store --url".',
    );

  let last: StoreStatus = { state: 'starting' };
  const update = (status: StoreStatus) => {
    if (status.state === last.state) return;
    onState?.(status.state);
    if ('reason' in status)
      report(
        `The store in ${folder} is ${status.state}: ${status.reason.replace(/\.$/, '')}. ${storeRemedies[status.state]}`,
      );
    else if ('reason' in last) report(`The store in ${folder} accepts data again.`);
    last = status;
  };
  const network = address.networkKey === null ? publicUrl : `a private network of ${publicUrl}`;
  const notifier =
    notify && (await startNotifier(notify, opened, { linkOrigin, env: context.env, report }));
  const onEvent = (event: StoreEvent) => {
    if (event.kind === 'opened') void onLocked();
    else if (event.kind === 'status') update(event.status);
    else if (event.kind === 'warning') report(event.message);
    else if (event.kind === 'alert') notifier?.add(event.alert);
    else if (event.kind === 'due')
      void extendOwnJobs(siteLinkOf(opened.address), event.jobs, context);
    else if (event.kind === 'names') onNames?.(event.names);
    else {
      onJoined?.(event.identity);
      if (!isQuiet)
        console.log(
          `The store ${event.name} keeps up to ${quotaMiB} MiB for ${network} in ${folder}`,
        );
    }
  };

  const task = { folder, address, site, quotaMiB, alertsFor: notifier?.owners };
  try {
    for (let attempt = 1; !signal.aborted; attempt++) {
      try {
        await runStoreProcess({ kind: 'serve', ...task }, signal, onEvent);
        if (!signal.aborted)
          throw new LullError(
            'refused',
            `${address.origin} now runs another version of Lull. Upgrade this store to match.`,
          );
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        const status = isDiskFull(folder)
          ? diskFull
          : { state: error.state, reason: error.message };
        update(status);
        if (status.state === 'damaged') return;
      }
      const delayMs = backoffMs(attempt, restartDelayMs.first, restartDelayMs.max);
      await pause(delayMs, undefined, { signal }).catch(() => undefined);
    }
  } finally {
    notifier?.stop();
  }
}
