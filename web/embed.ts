// Entry point of /embed: runs a kernel for one page of another origin. It only wires the adapters,
// the kernel and the public API to that page.
//
// The frame gives each site its own identity, never donates, and treats the page as untrusted. CORS
// on Lull's own pages would expose the user's identity.
import { browserClock } from './adapters/browser/browser-clock.ts';
import { browserRandom } from './adapters/browser/browser-random.ts';
import { codecClient } from './adapters/workers/codec-client.ts';
import { openStorage } from './adapters/storage/idb-storage.ts';
import { electLeaderTab } from './adapters/profile/leader-election.ts';
import { noParticipation, participationIn } from './adapters/profile/participation.ts';
import { localDonorOf } from './adapters/profile/local-donor.ts';
import { relayOnly } from './adapters/profile/relay-only-setting.ts';
import { missingFeature, missingTransport } from './adapters/browser/feature-check.ts';
import { rewriteProgram } from './adapters/workers/rewriter-client.ts';
import { withoutRegistries } from './data/packages/without-registries.ts';
import { fetchSiteTime } from './adapters/browser/clock-skew.ts';
import { isLinkReplaced } from './adapters/server/replaced-link.ts';
import { thisPagesSite } from './adapters/server/site-access.ts';
import { asMemberOf, refusalBy } from './adapters/server/site-admission.ts';
import { billingLoader, hasStrangers, loadSite } from './adapters/server/site-config.ts';
import { trustOwnScripts } from './adapters/browser/trusted-types.ts';
import {
  identityOfSeed,
  openIdentity,
  seedBytes,
  webDigest,
  signerOfSeed,
} from './adapters/profile/web-crypto.ts';
import { stubMachine, noSandbox } from './client/embed/stub-ports.ts';
import { waitForEmbedder, type Embedder } from './client/embed/handshake.ts';
import { EmbedHost } from './client/embed/host.ts';
import { reportProgress } from './client/embed/progress-reports.ts';
import {
  hasEphemeralStorage,
  identityNotKeptMessage,
  storagePartitionOf,
} from './client/embed/storage-partition.ts';
import { warnOnConsole } from './client/sdk/lib/notifier.ts';
import { kernelStarter } from './adapters/kernel-starter.ts';
import { bytesOfHex, hexOf } from './lib/bytes/bytes.ts';
import { replacedLinkMessage } from './lib/identity/invite-link.ts';
import { networkIdOf, publicNetwork } from './lib/identity/network-key-derivation.ts';
import { unwrap } from './lib/outcome.ts';
import { memoryStorage } from './platform/memory-storage.ts';
import type { Storage } from './platform/ports.ts';
import { leaseMs } from './protocol/contracts/dormancy.ts';
import { createLull } from './client/sdk/lull.ts';
import { PageKernel } from './client/sdk/host/page-kernel.ts';
import { isContribution } from './client/sdk/host/taking-part.ts';
import { isRead } from './client/sdk/host/waking-bus.ts';
import { isWebKit } from './adapters/browser/is-webkit.ts';
import { lazyAnalyzer } from './client/sdk/functions/lazy-analyzer.ts';

trustOwnScripts();
// Nothing is started or read until the embedding origin is known.
void waitForEmbedder(window).then(serve);

async function serve({
  origin,
  port,
  identity: imported,
  network: networkKeyHex,
  progressOf,
}: Embedder): Promise<void> {
  const missing = missingFeature();
  if (missing !== undefined) {
    port.postMessage({
      t: 'refused',
      fault: { code: 'refused', message: `${missing.what}. ${missing.toDo}` },
    });
    return;
  }
  const random = browserRandom();
  const clock = browserClock();
  const codec = codecClient(clock);
  const kernel = new PageKernel(clock, random, codec, () => undefined);
  const networkKey = networkKeyHex === null ? undefined : bytesOfHex(networkKeyHex);
  const network =
    networkKey === undefined ? publicNetwork : await networkIdOf(webDigest.sha256, networkKey);
  // A reader of a job's progress has chosen nothing, so the frame keeps nothing and hides its address.
  const isReader = progressOf !== null;
  const partitionFor = (importedId: string | null) =>
    storagePartitionOf(
      isReader ? 'null' : origin,
      importedId,
      networkKey === undefined ? null : network,
    );
  const ownName = partitionFor(null).identity;
  const opening =
    imported !== null
      ? identityOfSeed(bytesOfHex(imported))
      : ownName === null
        ? identityOfSeed(random.bytes(seedBytes))
        : openIdentity({ random, name: ownName });
  const [site, identity] = await Promise.all([
    loadSite(),
    opening,
    clock.followSite(fetchSiteTime),
  ]);
  // Node imports its identity here if it cannot run the kernel itself.
  const localDonor =
    imported !== null && identity.ok
      ? await localDonorOf(identity.value.signer, location.origin)
      : undefined;
  const lull = createLull(
    Object.assign(kernel, {
      runsCode: false,
      fetch: withoutRegistries(asMemberOf(network, thisPagesSite().fetch)),
      rewrite: rewriteProgram,
      signerOf: signerOfSeed,
      warn: warnOnConsole,
      ...(site.ok && {
        billing: billingLoader(site.value),
        hasStrangers: hasStrangers(site.value, network),
      }),
      localDonor,
    }),
  );
  const partition = partitionFor(
    imported === null || !identity.ok ? null : identity.value.signer.identity,
  );
  // Firefox may lack `ancestorOrigins`.
  const ancestors = [origin, ...Array.from(location.ancestorOrigins ?? [])];
  const isEphemeral = hasEphemeralStorage(isWebKit(), location.hostname, ancestors);
  const kept =
    partition.store !== null &&
    identity.ok &&
    (imported !== null || (identity.value.persistent && !isEphemeral));
  // A page without an origin, such as a file, has no identity to keep in any browser.
  if (!kept && partition.store !== null && identity.ok) warnOnConsole(identityNotKeptMessage);
  if (isReader)
    reportProgress(lull, kernel, progressOf, {
      isVisible: () => !document.hidden,
      send: (report) => port.postMessage(report),
    });
  else
    new EmbedHost({
      lull,
      analyze: lazyAnalyzer,
      port,
      kernel,
      exportIdentity: async () => hexOf(unwrap(await unwrap(identity).exportSeed())),
      kept,
    });
  if (!site.ok) return kernel.failed(site.fault);
  if (!identity.ok) return kernel.failed(identity.fault);
  if (await isLinkReplaced(site.value, networkKey))
    return kernel.failed({ code: 'refused', message: replacedLinkMessage });
  const refusal = (await refusalBy(site.value, networkKey)) ?? missingTransport(site.value);
  if (refusal !== undefined) return kernel.failed({ code: 'refused', message: refusal });
  const relay = relayOnly();
  const participation = isReader ? noParticipation : participationIn(network);
  // The frame has no button, so without a relay a page's first read has to connect it too.
  if (!participation.hasBegun())
    kernel.beginVisit(
      (operation) => isContribution(operation) || (!site.value.relay && isRead(operation)),
      () => participation.begin(),
    );
  const starter = kernelStarter({
    clock,
    random,
    coder: codec.coder,
    signer: identity.value.signer,
    machine: stubMachine,
    mayGoDormant: true,
    sandbox: () => noSandbox,
    site: site.value,
    joined: { network, ...(networkKey !== undefined && { networkKey }) },
    relay,
    participation,
    onOutdated: kernel.markOutdated,
  });
  let restart: () => void = () => undefined;
  const start = (storage: Storage, profileRole: 'leader' | 'second', before?: Storage) => {
    restart = () => void start(storage, profileRole);
    return kernel.run(() => starter(storage, profileRole, before));
  };
  relay.onChange(() => restart());
  if (!site.value.relay) participation.onBegun(() => restart());
  /** The in-memory storage used while another tab was the leader. */
  let followerStorage: Storage | undefined;
  const startAsFollower = () => void start((followerStorage = memoryStorage(random)), 'second');
  const { store } = partition;
  if (store === null) startAsFollower();
  else {
    electLeaderTab(store, {
      onElected: () => {
        const before = followerStorage;
        followerStorage = undefined;
        const memory = before ?? memoryStorage(random);
        const onLate = (storage: Storage) => void start(storage, 'leader', memory);
        void openStorage({ random, name: store, onLate }).then((opened) =>
          opened.ok ? start(opened.value, 'leader', before) : start(memory, 'leader'),
        );
      },
      onWaiting: startAsFollower,
    });
  }
  // The frame sees no input, and a visible page may be showing the peers or jobs that it mirrors.
  const stayOnlineIfVisible = () => document.hidden || kernel.stayOnline();
  setInterval(stayOnlineIfVisible, leaseMs.attention / 3);
  document.addEventListener('visibilitychange', stayOnlineIfVisible);
  addEventListener('pagehide', () => void kernel.stop());
  // Restored from the back/forward cache together with its parent: the port still works, and
  // pending requests continue.
  addEventListener('pageshow', (event) => event.persisted && restart());
}
