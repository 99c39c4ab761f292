// `connect()` in Node.
import { availableParallelism } from 'node:os';
import { checkOptions } from '../sdk/argument-checks.ts';
import { badInput, LullError, throwIfAborted } from '../sdk/errors.ts';
import type { ConnectOptions, Net } from '../sdk/remote/net.ts';
import { netOver } from '../sdk/remote/remote-net.ts';
import type { JobSpec } from '../sdk/types.ts';
import { auditLocally } from './auditing.ts';
import { defaultIdentityFile, identityOf, secretForm } from './identity-file.ts';
import type { LocalDonors } from './local-donors.ts';
import { openChannel } from './open-channel.ts';
import { NoSiteError, openSite, type OpenedSite } from './open-site.ts';
import { reduceRunner } from './reduce.ts';
import { defaultSiteUrl, parseSiteUrl, siteFetch } from './site.ts';

export interface NodeConnectOptions extends ConnectOptions {
  /** Adds this machine's cores, for this identity's jobs only. They need Chromium. */
  readonly local?: boolean;
  /** Whether to start a site of its own if none is named and none is running. Default: true. */
  readonly embed?: boolean;
  /** Hears that a site of its own is started, or that an audit cannot run. Default: a line on standard error. */
  readonly onNotice?: (message: string) => void;
}

export interface NodeNet extends Omit<Net, 'close'> {
  /** The site runs inside this process, so its jobs end with the connection. */
  readonly embedded: boolean;
  /** Resolves when the connection has ended, whoever ended it, and all that it started is gone. */
  readonly closed: Promise<void>;
  /** Whether the site can supply this Python package and its dependencies. It downloads them if it has to. */
  hasPythonPackage(name: string): Promise<boolean>;
  /** The process does not exit by itself before this is called. */
  close(): Promise<void>;
}

const timeoutMsDefault = 20_000;
const printNotice = (message: string) => console.error(`lull: ${message}`);

/** Things to close, in the reverse order of their opening. */
type Cleanups = (() => Promise<void>)[];

/**
 * Connects to the site at `url`, which may be an invite link. Default: LULL_URL, or http://localhost:8787, or else a private site that
 * computes on this machine's cores. The identity is that of the command line, unless `options.identity` gives another.
 * @throws LullError 'bad-input' for wrong arguments; 'unreachable' if no site answers in time
 */
export async function connect(url?: string | URL, options?: NodeConnectOptions): Promise<NodeNet> {
  checkOptions(options);
  const { identity, signal, timeoutMs = timeoutMsDefault } = options ?? {};
  if (!(timeoutMs > 0)) throw badInput('timeoutMs is a number of milliseconds above 0.');
  if (identity !== undefined && !secretForm.test(identity)) throw badInput('An identity is a secret of 64 hex digits.');
  throwIfAborted(signal);
  const cleanups: Cleanups = [];
  let cleaning: Promise<void> | undefined;
  const cleanUp = () =>
    (cleaning ??= (async () => {
      for (const cleanup of cleanups.toReversed()) await cleanup();
    })());
  try {
    return await open(url ?? (process.env['LULL_URL'] || undefined), { ...options, timeoutMs }, cleanups, cleanUp);
  } catch (error) {
    await cleanUp();
    throwIfAborted(signal);
    throw error;
  }
}

async function open(
  url: string | URL | undefined,
  options: NodeConnectOptions & { readonly timeoutMs: number },
  cleanups: Cleanups,
  cleanUp: () => Promise<void>,
): Promise<NodeNet> {
  const { env } = process;
  const { signal, timeoutMs } = options;
  const identity = options.identity ?? (await identityOf(defaultIdentityFile(env)));
  const { embedded, ...opened } = await findSite(url, options, cleanups);
  const channel = await openChannel(opened, identity, env);
  cleanups.push(() => channel.close());

  let ensureDonors: (spec: Pick<JobSpec, 'redundancy'>) => Promise<void> = () => Promise.resolve();
  let onEnd: () => void;
  const closed = new Promise<void>((resolve) => (onEnd = resolve)).then(cleanUp);
  const { net, up, end } = netOver(channel.port, opened.address.origin, {
    onEnd: () => onEnd(),
    runReduce: reduceRunner(() => net.self.identity),
    beforeStart: (spec) => ensureDonors(spec),
  });
  const timer = setTimeout(() => end(new LullError('unreachable', `${net.site} joined no network in time.`)), timeoutMs);
  const abort = () => end(new LullError('aborted', 'The connection was cancelled.'));
  signal?.addEventListener('abort', abort, { once: true });
  if (signal?.aborted) abort();
  await up.finally(() => {
    clearTimeout(timer);
    signal?.removeEventListener('abort', abort);
  });

  let local: Promise<LocalDonors> | undefined;
  const localDonors = () =>
    (local ??= import('./local-donors.ts').then(({ LocalDonors }) => new LocalDonors(opened.address, net.self.identity, identity)));
  const stopAuditing = auditLocally(net, localDonors, options.onNotice ?? printNotice);
  cleanups.push(async () => {
    stopAuditing();
    await local?.then(
      (donors) => donors.close(!embedded),
      () => undefined,
    );
  });
  if (embedded || options.local === true) {
    const { quorumOf } = await import('./local-donors.ts');
    const donors = await localDonors();
    // On somebody else's site, a check is meant to be made by somebody else.
    if (embedded) ensureDonors = (spec) => donors.ensure(quorumOf(spec));
    await donors.ensure(1).catch((error: unknown) => {
      net.close();
      throw error;
    });
  }
  const disconnect = net.close;
  const close = () => {
    disconnect();
    return closed;
  };
  const hasPythonPackage = async (name: string) => {
    const { SitePackages } = await import('../sdk/site-packages.ts');
    return (await SitePackages.open(siteFetch(opened.address))).has(name);
  };
  return Object.assign(net, { embedded, closed, close, hasPythonPackage });
}

async function findSite(
  url: string | URL | undefined,
  { signal, embed = true, onNotice = printNotice }: NodeConnectOptions,
  cleanups: Cleanups,
): Promise<OpenedSite & { readonly embedded: boolean }> {
  try {
    return { ...(await openSite(parseSiteUrl(url ?? defaultSiteUrl), process.env, signal)), embedded: false };
  } catch (error) {
    if (url !== undefined || !embed || !(error instanceof NoSiteError)) throw error;
  }
  const cores = availableParallelism();
  onNotice(`No site is named or running, so this machine computes alone, on ${cores} ${cores === 1 ? 'core' : 'cores'}.`);
  const site = await (await import('./embedded-site.ts')).startEmbeddedSite(process.env);
  cleanups.push(() => site.close());
  return { ...(await openSite(site.address, process.env, signal)), embedded: true };
}
