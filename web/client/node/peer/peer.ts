// Runs the kernel in Node, on node-datachannel or else on the site's relay. The peer submits, reads
// and stores; it has no sandbox, so it never runs untrusted code.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { proxy } from 'comlink';
import { ErasureCoder } from '../../../../worker/codec/erasure-coder.ts';
import { packPage } from '../../../../worker/codec/pack-item-pages.ts';
import { countLines } from '../../../../worker/codec/count-lines.ts';
import { browserClock } from '../../../adapters/browser/browser-clock.ts';
import { browserRandom } from '../../../adapters/browser/browser-random.ts';
import { fetchSiteTime } from '../../../adapters/browser/clock-skew.ts';
import { billingLoader, hasStrangers, type Site } from '../../../adapters/server/site-config.ts';
import { localDonorOf } from '../../../adapters/profile/local-donor.ts';
import { signerOfSeed } from '../../../adapters/profile/web-crypto.ts';
import { workerCoder } from '../../../adapters/workers/worker-erasure-coder.ts';
import { stubMachine, noSandbox } from '../../embed/stub-ports.ts';
import { kernelStarter } from '../../../adapters/kernel-starter.ts';
import { bytesOfHex } from '../../../lib/bytes/bytes.ts';
import type { Platform, Storage } from '../../../platform/ports.ts';
import type { InputCodec } from '../../sdk/inputs/upload-inputs.ts';
import { createLull } from '../../sdk/lull.ts';
import { PageKernel } from '../../sdk/host/page-kernel.ts';
import type { ProgramRewriter } from '../../sdk/runtimes/make-programs-stoppable.ts';
import { cacheFolder } from '../folders.ts';
import { isOffline } from '../offline.ts';
import { nativeWebRtc } from '../shims/native-webrtc.ts';
import { configureWebSockets } from '../shims/web-socket.ts';
import { allowIceServer, probeStunServers, useLoopback } from '../shims/webrtc.ts';
import { networkOf, siteFetch, type SiteAddress } from '../site.ts';
import { inThread, threadFile } from './in-thread.ts';
import { cachedRewrite } from './rewrite-cache.ts';
import { scratchStorage } from './scratch-storage.ts';
import { withStatementFiles } from './statement-files.ts';
import type { LocalLull } from '../../sdk/jobs/job-feed.ts';

export interface PeerOptions {
  readonly address: SiteAddress;
  readonly site: Site;
  /** The identity's secret, 64 hex digits. */
  readonly identity: string;
  /** Default: a temporary one. The peer does not close it. */
  readonly storage?: Storage;
  /** Where a peer with temporary storage keeps its usage statements. */
  readonly statementsFolder?: string | undefined;
  /** A 'store' peer stores the data of every group. */
  readonly role?: 'leader' | 'store';
}

export interface Peer {
  readonly lull: LocalLull;
  readonly kernel: PageKernel;
  /** Leaves the group gracefully. Afterwards the peer does not keep the process alive. */
  stop(): Promise<void>;
}

const codec: InputCodec = {
  countLines: async (...input) => countLines(...input),
  packPage: async (...input) => packPage(...input),
  packTable: (...input) => inThread(async (tasks) => tasks.packTable(...input)),
};

const rewrite: ProgramRewriter = (program, onProgress, signal) =>
  inThread(async (tasks) => tasks.tryRewrite(program, proxy(onProgress)), signal);

/**
 * Standard error belongs to the user's program, so only bugs are written there unless LULL_DEBUG is
 * set.
 */
const report: Platform['report'] = (level, message, detail) => {
  if (level === 'bug' || process.env['LULL_DEBUG'])
    console.error(`lull: ${level}: ${message}`, detail ?? '');
};

/** `lull.ready` resolves when the peer has joined a group, and rejects if it could not start. */
export async function startPeer({
  address,
  site,
  identity,
  storage,
  statementsFolder,
  role = 'leader',
}: PeerOptions): Promise<Peer> {
  const access = { url: new URL(address.origin), fetch: siteFetch(address) };
  await configureWebSockets(address);
  if (isOffline()) useLoopback();
  const networkKey = address.networkKey === null ? undefined : bytesOfHex(address.networkKey);
  const joined = { network: await networkOf(address), ...(networkKey && { networkKey }) };
  const [signer] = await Promise.all([
    signerOfSeed(bytesOfHex(identity)),
    probeStunServers(site.iceServers),
  ]);

  const [random, clock, erasure] = [browserRandom(), browserClock(null), new ErasureCoder()];
  await clock.followSite((here) => fetchSiteTime(here, access));
  const kernel = new PageKernel(clock, random, codec, () => undefined);
  // The thread's file imports the rewriter's chunk by its hash, so it serves as the rewriter's
  // version.
  const cached = cachedRewrite(rewrite, join(cacheFolder(process.env), 'stoppable'), () =>
    readFile(threadFile),
  );
  const lull = createLull(
    Object.assign(kernel, {
      runsCode: false,
      rewrite: cached,
      signerOf: signerOfSeed,
      billing: billingLoader(site, access),
      fetch: access.fetch,
      hasStrangers: hasStrangers(site, joined.network),
      localDonor: await localDonorOf(signer, address.origin),
    }),
  );
  const start = kernelStarter({
    clock,
    random,
    signer,
    site,
    access,
    joined,
    report,
    coder: workerCoder((run) => run({ codeSlices: (task) => erasure.code(task) })),
    machine: stubMachine,
    sandbox: () => noSandbox,
    relay: { isOn: () => false },
    hasWebRtc: nativeWebRtc !== undefined,
    checkIceServer: allowIceServer,
    onOutdated: kernel.markOutdated,
  });
  const store = storage ?? scratchStorage(random);
  const withFiles =
    statementsFolder === undefined
      ? undefined
      : withStatementFiles(store, join(statementsFolder, signer.identity), (message) =>
          report('warning', message),
        );
  void kernel.run(() => start(withFiles ?? store, role));
  return {
    lull,
    kernel,
    async stop() {
      await kernel.stop();
      await withFiles?.flush();
      clock.stop();
      if (storage === undefined) store.close();
    },
  };
}
