// `connect()` in Node.
import { join } from 'node:path';
import { hasStrangers } from '../../adapters/server/site-config.ts';
import { throwIfAborted } from '../sdk/errors.ts';
import type { ConnectOptions, Net } from '../api/connection-types.ts';
import { createPortConnection, type Connection } from '../sdk/remote/remote-net.ts';
import type { Job, JobSpec } from '../api/types.ts';
import { auditLocally } from './auditing.ts';
import { checkedRun } from './checked-run.ts';
import { statementsFolder } from './folders.ts';
import { handoverOf, withoutHandover, type Handover } from './handover.ts';
import { defaultIdentityFile, readOrCreateIdentity } from './identity-file.ts';
import type { LocalDonors } from './local-donors.ts';
import { bundleModuleFile } from './module-files.ts';
import type { ModuleMethods } from './module-types.ts';
import { findNetworkFolder } from './network-folder.ts';
import { localCores } from './local-cores.ts';
import { openChannel } from './open-channel.ts';
import { NoSiteError, openSite, type OpenedSite } from './open-site.ts';
import { reduceRunner } from './reduce.ts';
import { findSharedSite, sharedSiteNotice } from './shared-site.ts';
import { defaultSiteUrl, networkOf, parseSiteUrl, siteFetch } from './site.ts';
import { outerNamesOf } from './outer-names.ts';
import { namesOf, refuseUnknown, optionNames } from '../sdk/option-names.ts';
import { noticeMisspeltVariables } from './variable-names.ts';
import { checkConnectOptions, establish } from '../sdk/remote/establish.ts';
import type { ListedPackage } from '../../data/values/python/pyodide-lock-file.ts';
import { deferred } from '../sdk/lib/deferred.ts';

export interface NodeConnectOptions extends ConnectOptions {
  /** Also compute on this machine's cores, for this identity's jobs only. Requires Chromium. */
  readonly local?: boolean;
  /** Whether to start an embedded site if no site is specified or running. Default: true. */
  readonly embed?: boolean;
  /** An embedded site keeps its jobs in this folder, for later connections. */
  readonly embeddedFolder?: string | undefined;
  /**
   * Receives Lull's warnings, such as that it computes without a site, or that a value will arrive
   * changed. Default: prints them to standard error.
   */
  readonly onNotice?: (message: string) => void;
  /**
   * Receives the reason when a job that you await has stalled, such as that no donor is online.
   * Default: prints each reason once to standard error, unless you pass `onNotice`.
   */
  readonly onWait?: (reason: string, job: Job) => void;
}

export interface NodeNet extends Omit<Net, 'close'>, Handover {
  map: ModuleMethods['map'] & Net['map'];
  wrap: ModuleMethods['wrap'] & Net['wrap'];
  submit: ModuleMethods['submit'] & Net['submit'];
  /** The site runs inside this process, so its jobs end with the connection. */
  readonly embedded: boolean;
  /** Whether anyone may join as a donor, so that a job without `redundancy` is checked. */
  readonly hasStrangers: boolean;
  /** Resolves when the connection has ended for any reason, and its resources are released. */
  readonly closed: Promise<void>;
  /**
   * Whether the site can supply this Python package and its dependencies. The site downloads them
   * if necessary.
   */
  hasPythonPackage(name: string): Promise<boolean>;
  /** The packages of the site's lock file. It downloads none. */
  pythonPackages(): Promise<ListedPackage[]>;
  /** What the site's wheel of this package requires, or null if the site cannot supply it. */
  pythonRequirements(name: string): Promise<string[] | null>;
  /** The site's Python and its packages, each as a name with a version. */
  pythonVersions(): Promise<string[]>;
}

const connectNames = [
  ...optionNames.connect,
  ...namesOf<Omit<NodeConnectOptions, keyof ConnectOptions>>({
    local: true,
    embed: true,
    embeddedFolder: true,
    onNotice: true,
    onWait: true,
  }),
];
const printNotice = (message: string) => console.error(`lull: ${message}`);

/** A program may await hundreds of jobs, which all stall for the same reason. */
function printEachOnce(): (message: string) => void {
  const printed = new Set<string>();
  return (message) => {
    if (!printed.has(message)) printNotice(message);
    printed.add(message);
  };
}

/** Run in reverse order. */
type Cleanups = (() => Promise<void>)[];

/**
 * Connects to the site at `url`, which may be an invite link. Default: LULL_URL, then this user's
 * running `lull share`, then http://localhost:8787, then an embedded site that computes on this machine's cores. Uses the
 * command line's identity, unless `options.identity` is set.
 * @throws LullError 'bad-input' for invalid arguments; 'unreachable' if no site responds in time
 */
export async function connect(url?: string | URL, options?: NodeConnectOptions): Promise<NodeNet> {
  refuseUnknown(options, connectNames);
  const warn = options?.onNotice ?? printNotice;
  noticeMisspeltVariables(process.env, warn);
  checkConnectOptions(options);
  const cleanups: Cleanups = [];
  let cleaning: Promise<void> | undefined;
  const cleanUp = () =>
    (cleaning ??= (async () => {
      for (const cleanup of cleanups.toReversed()) await cleanup();
    })());
  try {
    const siteUrl = url ?? (process.env['LULL_URL'] || (await sharedLink(warn)));
    return await open(siteUrl, options ?? {}, cleanups, cleanUp);
  } catch (error) {
    await cleanUp();
    throwIfAborted(options?.signal);
    throw error;
  }
}

/** The choice lasts, so that a later connection never goes to a public network instead. */
let chosenSharedLink: string | undefined;

async function sharedLink(onNotice: (message: string) => void): Promise<string | undefined> {
  const shared = await findSharedSite(process.env);
  if (shared !== undefined && shared.link !== chosenSharedLink) onNotice(sharedSiteNotice(shared));
  return (chosenSharedLink = shared?.link ?? chosenSharedLink);
}

async function open(
  url: string | URL | undefined,
  options: NodeConnectOptions,
  cleanups: Cleanups,
  cleanUp: () => Promise<void>,
): Promise<NodeNet> {
  const { env } = process;
  const identity = options.identity ?? (await readOrCreateIdentity(defaultIdentityFile(env)));
  const { embedded, ...opened } = await findSite(url, options, cleanups);
  // An embedded site's network ends with it, or has a store.
  const statements = embedded
    ? undefined
    : await findNetworkFolder(statementsFolder(env), opened.address, undefined);
  const channel = await openChannel(opened, identity, statements);
  cleanups.push(() => channel.close());

  let ensureDonors: (spec: Pick<JobSpec, 'redundancy'>) => Promise<void> = () => Promise.resolve();
  const ended = deferred<void>();
  const closed = ended.promise.then(cleanUp);
  const connection: Connection = createPortConnection(channel.port, opened.address.origin, {
    onEnd: ended.resolve,
    runReduce: reduceRunner(() => net.self.identity),
    onNotice: options.onNotice,
    onWait: options.onWait ?? (options.onNotice ? undefined : printEachOnce()),
    outerNamesOf,
    bundler: bundleModuleFile,
    beforeStart: (spec) => {
      auditing.expect(spec);
      return ensureDonors(spec);
    },
  });
  const { net } = connection;
  await establish(
    connection,
    options,
    () =>
      `Timed out joining the network at ${net.site}. "npx lull doctor ${net.site}" checks the connection.`,
  );

  const isAmongStrangers = hasStrangers(opened.site, await networkOf(opened.address));
  let local: Promise<LocalDonors> | undefined;
  const localDonors = () =>
    (local ??= import('./local-donors.ts').then(
      ({ LocalDonors }) =>
        new LocalDonors(opened.address, net.self.identity, identity, isAmongStrangers),
    ));
  const auditing = auditLocally(net, localDonors, options.onNotice ?? printNotice);
  cleanups.push(async () => {
    auditing.stop();
    await local?.then(
      (donors) => donors.close(!embedded),
      () => undefined,
    );
  });
  if (embedded || options.local === true) {
    const donors = await localDonors();
    // On a shared site, checked jobs need independent donors, so no extra local ones are started.
    if (embedded) ensureDonors = (spec) => donors.ensureFor(spec);
    await donors.start(net.peers(), options.onNotice ?? printNotice).catch((error: unknown) => {
      net.close();
      throw error;
    });
  }
  const handover = embedded
    ? withoutHandover(connection, closed)
    : handoverOf(connection, closed, options.onNotice ?? printNotice);
  const sitePackages = async () => {
    const { SitePackages } = await import('../sdk/runtimes/site-packages.ts');
    return SitePackages.open(siteFetch(opened.address));
  };
  return Object.assign(net as Net & ModuleMethods, handover, {
    embedded,
    hasStrangers: isAmongStrangers,
    closed,
    run: checkedRun(net.run.bind(net)),
    hasPythonPackage: async (name: string) => (await sitePackages()).has(name),
    pythonPackages: async () => (await sitePackages()).listing(),
    pythonRequirements: async (name: string) => (await sitePackages()).requirements(name),
    pythonVersions: async () => (await sitePackages()).versions(),
  });
}

async function findSite(
  url: string | URL | undefined,
  { signal, embed = true, embeddedFolder: folder, onNotice = printNotice }: NodeConnectOptions,
  cleanups: Cleanups,
): Promise<OpenedSite & { readonly embedded: boolean }> {
  try {
    return {
      ...(await openSite(parseSiteUrl(url ?? defaultSiteUrl), process.env, signal)),
      embedded: false,
    };
  } catch (error) {
    if (url !== undefined || !embed || !(error instanceof NoSiteError)) throw error;
  }
  const cores = localCores();
  onNotice(
    `No site is named or running, so this machine computes alone, on ${cores} ${cores === 1 ? 'core' : 'cores'}.`,
  );
  // A network's key has the form of an identity's secret.
  const key = folder === undefined ? undefined : await readOrCreateIdentity(join(folder, 'key'));
  const site = await (await import('./embedded-site.ts')).startEmbeddedSite(process.env, key);
  cleanups.push(() => site.close());
  const opened = await openSite(site.address, process.env, signal);
  if (folder !== undefined) {
    const { startEmbeddedStore } = await import('./embedded-store.ts');
    cleanups.push(await startEmbeddedStore(folder, opened, onNotice));
  }
  return { ...opened, embedded: true };
}
