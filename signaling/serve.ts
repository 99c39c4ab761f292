// Starts the server with the settings from the environment and prints its address.
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join, resolve } from 'node:path';
import type { ServerCommand } from './parse-arguments.ts';
import { optionsFromEnvironment, relayGibPerDayMax } from './options-from-environment.ts';
import { lanAddresses } from './lan/lan-address.ts';
import { defaultCertificateFile } from './lan/lan-certificate.ts';
import { setUpLan, formatLanInstructions, type LanSetup } from './lan/lan-setup.ts';
import { rateFiles, recordRates } from './rate-history.ts';
import type { RateHistory } from '../web/protocol/operator/price-schema.ts';
import { startServer, type RunningServer, type ServerOptions } from './server.ts';
import { checkSettingNames } from './setting-names.ts';

type ServeOptions = Omit<Extract<ServerCommand, { kind: 'start' }>, 'kind'> &
  Pick<
    ServerOptions,
    | 'identity'
    | 'invite'
    | 'onlyNetwork'
    | 'tunnelOrigin'
    | 'onVisit'
    | 'storeStates'
    | 'storeIdentities'
  > & {
    /** The folder of a site with a store, which may depend on its address. */
    readonly folderAt?: (url: string) => Promise<string>;
  };

export interface StartedSite extends RunningServer {
  /** The address for others, as far as the server knows it. */
  readonly printedUrl: string;
  readonly folder: string | undefined;
  readonly lan: LanSetup | undefined;
  /** The SHA-256 fingerprint of the certificate that `--lan` serves. */
  readonly fingerprint: string | undefined;
}

/** Like `startSite`, but also prints the address. */
export async function serve(...args: Parameters<typeof startSite>): Promise<StartedSite> {
  const site = await startSite(...args);
  const { printedUrl: url, lan, fingerprint } = site;
  console.log(`Lull is at ${url}`);
  if (lan === undefined) return site;
  console.log(formatLanInstructions(lan, url, process.stdout.isTTY));
  console.log(
    `For terminals and scripts on other machines, set LULL_URL=${url} LULL_CERTIFICATE=${fingerprint}`,
  );
  return site;
}

/**
 * `distDirectory` contains site/ and previous/. `onListening` is called as soon as the port is open.
 * @throws Error with a one-line message for the user
 */
export async function startSite(
  { environment, lan: isForLan, folderAt, ...overrides }: ServeOptions,
  distDirectory: string,
  onListening: (server: RunningServer) => void = () => undefined,
): Promise<StartedSite> {
  const siteDirectory = resolve(environment.SITE_DIRECTORY || join(distDirectory, 'site'));
  const previousSitesDirectory = resolve(
    environment.PREVIOUS_SITES || join(distDirectory, 'previous'),
  );
  const report = (message: string) => console.error(message);
  checkSettingNames(environment, report);
  // Traffic in a local network costs nothing.
  const relayQuota = environment.RELAY_GIB_PER_DAY || (isForLan ? String(relayGibPerDayMax) : '');
  const options = optionsFromEnvironment({ ...environment, RELAY_GIB_PER_DAY: relayQuota }, report);
  const configured = {
    withAuthority: environment.LAN_CA === '1',
    host: environment.HOST ?? '',
    tls: options.tls,
  };
  const lan = isForLan
    ? await setUpLan(
        lanAddresses(networkInterfaces()),
        configured,
        defaultCertificateFile(environment),
        Date.now(),
      )
    : undefined;
  // A Python wheel has the same folders, but no npm package around them.
  const packageDirectory = resolve(distDirectory, '..');
  let setRateHistory!: (history: RateHistory) => void;
  const server = await startServer({
    rateHistory: new Promise((set) => (setRateHistory = set)),
    ...options,
    ...overrides,
    ...lan?.options,
    siteDirectory,
    previousSitesDirectory,
    packageDirectory: existsSync(join(packageDirectory, 'package.json'))
      ? packageDirectory
      : undefined,
    wheelsDirectory: resolve(distDirectory, 'wheels'),
    report,
  });
  onListening(server);
  const folder = await folderAt?.(server.url);
  const rates = options.rates ?? null;
  // A site on a random port does not return, so it needs no record of having been free.
  const isPassing = options.port === 0 && rates === null && folder === undefined;
  const files = rateFiles(folder, server.port, environment);
  setRateHistory(isPassing ? [] : await recordRates(files, rates, Date.now(), report));
  if (lan === undefined)
    return { ...server, printedUrl: server.url, folder, lan, fingerprint: undefined };
  if (lan.error !== '') report(lan.error);
  const fingerprint = new X509Certificate(lan.options.tls!.cert).fingerprint256
    .replaceAll(':', '')
    .toLowerCase();
  const printedUrl = `https://${lan.address}:${server.port}`;
  return { ...server, printedUrl, folder, lan, fingerprint };
}
