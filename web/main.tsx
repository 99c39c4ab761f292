// Entry point of the site. It only wires the adapters, the kernel, the public API and the dashboard
// together.
import './dashboard/styles/main.css';
import { browserClock } from './adapters/browser/browser-clock.ts';
import { browserRandom } from './adapters/browser/browser-random.ts';
import { codecClient } from './adapters/workers/codec-client.ts';
import { registerServiceWorker } from './adapters/browser/register-service-worker.ts';
import { openStorage } from './adapters/storage/idb-storage.ts';
import { durableStorage } from './adapters/storage/persistence-request.ts';
import { ChoicesBackup } from './adapters/profile/choices-backup.ts';
import { electLeaderTab } from './adapters/profile/leader-election.ts';
import { participationIn } from './adapters/profile/participation.ts';
import { relayOnly } from './adapters/profile/relay-only-setting.ts';
import { webKitWasm } from './adapters/sandbox/webkit-wasm.ts';
import { missingFeature, missingTransport } from './adapters/browser/feature-check.ts';
import { sessionStorageIfAllowed, tabChannel } from './adapters/storage/site-data.ts';
import { rewriteProgram } from './adapters/workers/rewriter-client.ts';
import { fetchSiteTime } from './adapters/browser/clock-skew.ts';
import { isLinkReplacedNow } from './adapters/server/replaced-link.ts';
import { thisPagesSite } from './adapters/server/site-access.ts';
import { asMemberOf, refusalBy } from './adapters/server/site-admission.ts';
import { billingLoader, hasStrangers, loadSite } from './adapters/server/site-config.ts';
import { trustOwnScripts } from './adapters/browser/trusted-types.ts';
import { openIdentity, signerOfSeed } from './adapters/profile/web-crypto.ts';
import { mountDashboard, renderErrorPage } from './dashboard/mount.tsx';
import { reloadOnNewerSite } from './dashboard/shell/auto-reload.ts';
import { isHeadless } from './dashboard/shell/headless.ts';
import { isMobile } from './dashboard/shell/is-mobile.ts';
import { prefetchPages } from './dashboard/shell/lazy-page.tsx';
import { connectSnapshots, createSnapshotStore } from './dashboard/snapshot-store.ts';
import { bytesOfHex } from './lib/bytes/bytes.ts';
import { replacedLinkMessage } from './lib/identity/invite-link.ts';
import { damagedLinkMessage } from './lib/identity/private-link.ts';
import { success } from './lib/outcome.ts';
import { memoryStorage } from './platform/memory-storage.ts';
import type { Storage } from './platform/ports.ts';
import { resourcesContract } from './protocol/contracts/resources.ts';
import { createLull } from './client/sdk/lull.ts';
import { applyAnswer } from './startup/apply-answer.ts';
import { lazyBundler } from './startup/lazy-bundler.ts';
import { profileSettings } from './startup/profile-settings.ts';
import { PageKernel } from './client/sdk/host/page-kernel.ts';
import { isContribution } from './client/sdk/host/taking-part.ts';
import { kernelSources } from './startup/kernel-sources.ts';
import { LeaderLink, serveFollowers } from './startup/leader-link.ts';
import { nameSettings } from './startup/name-settings.ts';
import { teamSettings } from './startup/team-settings.ts';
import { lazyAnalyzer } from './client/sdk/functions/lazy-analyzer.ts';

// Started now and awaited later, so that the page renders while the kernel loads.
const kernelParts = Promise.all([
  import('./adapters/kernel-starter.ts'),
  import('./adapters/machine/browser-machine.ts'),
  import('./adapters/sandbox/worker-sandbox.ts'),
]);

trustOwnScripts();
const root = document.getElementById('root')!;
const missing = missingFeature();
if (missing === undefined) void run();
else renderErrorPage(root, missing);

async function run(): Promise<void> {
  const random = browserRandom();
  const opening = openIdentity({ random });
  const relay = relayOnly();
  const profile = profileSettings(random, opening);
  const participation = participationIn(profile.joined.network);
  const name = nameSettings(profile.joined.network, profile.networks());
  const team = teamSettings(random, profile.joined.network);
  const clock = browserClock();
  const wasm = webKitWasm(clock, profile.joined.network, isMobile());
  const snapshots = createSnapshotStore();
  const fail = (message: string) => snapshots.setState({ phase: { kind: 'failed', message } });
  const codec = codecClient(clock);
  const request = asMemberOf(profile.joined.network, thisPagesSite().fetch);
  const host = Object.assign(new PageKernel(clock, random, codec, fail), {
    fetch: request,
    rewrite: rewriteProgram,
    signerOf: signerOfSeed,
    warn: (message: string) => console.warn(`lull: ${message}`),
  });
  if (!participation.hasBegun()) host.beginVisit(isContribution, () => participation.begin());
  const lull = createLull(host, lazyAnalyzer);
  // A refused page has started too, and waits for an invite link. Its calls reject with the refusal.
  const ready = lull.ready.catch((error: unknown) => {
    if (snapshots.getState().siteRefusal === undefined) throw error;
  });
  ready.catch(() => undefined);
  // Calls such as `peers()` make no request, but a script that polls them needs a live tab too.
  const api = new Proxy(lull, {
    get(target, name): unknown {
      host.stayOnline();
      return name === 'ready' ? ready : Reflect.get(target, name);
    },
  });
  // Defined immediately; `lull.ready` resolves when it can be used.
  Object.defineProperty(globalThis, 'lull', { value: api, configurable: true });
  let connected: { disconnect(): void } | undefined;
  /** Set while another tab is the leader. */
  let leader: LeaderLink | undefined;
  host.onKernel((bus) => {
    connected?.disconnect();
    connected = connectSnapshots(leader?.mirroring(bus) ?? bus, snapshots);
    name.serve(bus);
    team.serve(bus);
    bus.watch(resourcesContract, 'state', ({ donating, anyway }) => {
      if (donating || anyway !== null) participation.begin();
    });
  });
  const durable = durableStorage();
  const loadingSite = loadSite();
  mountDashboard(root, {
    lull,
    snapshots,
    ...kernelSources(() => host.bus()),
    durable,
    profile,
    // A link that is pasted into an open tab may be newer than the tab's copy of the settings.
    isInviteReplaced: (key) => isLinkReplacedNow(thisPagesSite(), bytesOfHex(key)),
    openOperator: async (...key) =>
      (await import('./startup/operator-session.ts')).operatorSession(
        () => host.bus(),
        profile,
      )(...key),
    name,
    team,
    packages: async (code, wheels, shared, sources) => {
      const { pythonPackages } = await import('./client/sdk/runtimes/python-packages.ts');
      return pythonPackages(code, wheels, shared, { ...sources, request });
    },
    bundler: lazyBundler(request),
    tunnelOrigin: async () => {
      const loaded = await loadSite();
      return loaded.ok ? loaded.value.tunnelOrigin : null;
    },
    summarizeTable: codec.summarizeTable,
    chooseRelayOnly: (on) => relay.choose(on),
    takePart: () => participation.begin(),
    wasm,
  });

  const [site, identity, , link] = await Promise.all([
    loadingSite.then((loaded) => {
      if (!loaded.ok) return loaded;
      // An invitation shows these, and holds up everything else.
      snapshots.setState({ siteDescription: loaded.value.description });
      const offered = loaded.value.relay || loaded.value.hasTurn;
      const showRelay = () => {
        const [only, isVisitor] = [relay.isOn(), !participation.hasBegun()];
        const isCutOff = only ? !offered : isVisitor && !loaded.value.relay;
        snapshots.setState({ relay: { offered, only, isVisitor, isCutOff } });
      };
      showRelay();
      relay.onChange(showRelay);
      participation.onBegun(showRelay);
      return loaded;
    }),
    opening,
    clock.followSite(fetchSiteTime, (clockAheadMs) => snapshots.setState({ clockAheadMs })),
    profile.answered(),
  ]);
  if (!site.ok) return host.failed(site.fault);
  if (!identity.ok) return host.failed(identity.fault);
  const siteRefusal =
    link === 'damaged'
      ? damagedLinkMessage
      : await refusalBy(site.value, profile.joined.networkKey);
  snapshots.setState({ isSitePrivate: site.value.isPrivate, siteRefusal });
  const refusal = siteRefusal ?? missingTransport(site.value);
  if (refusal !== undefined) return host.failed({ code: 'refused', message: refusal });
  snapshots.setState({
    siteVersion: site.value.siteVersion,
    identityPersistent: identity.value.persistent,
    firstVisit: identity.value.isNew === true,
  });
  const trust = { hasStrangers: hasStrangers(site.value, profile.joined.network) };
  Object.assign(host, { billing: billingLoader(site.value), ...trust });
  snapshots.setState({ siteFingerprint: site.value.fingerprint, ...trust });
  const starter = kernelParts.then(([{ kernelStarter }, { browserMachine }, { workerSandbox }]) =>
    kernelStarter({
      clock,
      random,
      coder: codec.coder,
      signer: identity.value.signer,
      machine: browserMachine(),
      mayGoDormant: true,
      sandbox: () => workerSandbox({ clock, sharesEngines: site.value.sharesEngines, wasm }),
      site: site.value,
      joined: profile.joined,
      relay,
      participation,
      onOutdated: (cause) => {
        host.markOutdated(cause);
        if (cause !== 'link-replaced') return;
        snapshots.setState({ isLinkReplaced: true });
        // A headless donor has no page to show it on.
        console.warn(replacedLinkMessage);
      },
      onSite: (siteOffered) => snapshots.setState({ siteOffered }),
    }),
  );
  /** Restarts the kernel with the same storage and role. */
  let restart: () => void = () => undefined;
  const start = (
    storage: Storage,
    profileRole: 'leader' | 'second',
    before?: Storage,
  ): Promise<boolean> => {
    restart = () => void start(storage, profileRole);
    return host.run(async () => {
      const kernel = await (await starter)(storage, profileRole, before);
      return kernel.ok && leader !== undefined
        ? success({ ...kernel.value, bus: leader.forwarding(kernel.value.bus) })
        : kernel;
    });
  };
  relay.onChange(() => restart());
  if (!site.value.relay) participation.onBegun(() => restart());
  // The restart ends what is no longer allowed, and forgets which jobs were refused.
  wasm?.onChoice(() => restart());
  /** The in-memory storage used while another tab was the leader. */
  let followerStorage: Storage | undefined;
  const tabs = tabChannel(`${profile.storeName}-leader-${site.value.siteVersion}`);
  const startAsFollower = () => {
    leader = tabs && new LeaderLink(tabs, clock);
    void start((followerStorage = memoryStorage(random)), 'second');
  };
  /** @param term ends if another tab takes over */
  const startAsLeader = async (hasStolen: boolean, term: AbortController) => {
    const before = followerStorage;
    const formerLeader = leader;
    [followerStorage, leader] = [undefined, undefined];
    const memory = before ?? memoryStorage(random);
    const backup = new ChoicesBackup(profile.storeName);
    const atEnd = (end: () => void) =>
      term.signal.aborted ? end() : term.signal.addEventListener('abort', end);
    const lead = async (storage: Storage, earlier?: Storage) => {
      atEnd(() => storage.durable && storage.close());
      return !term.signal.aborted && start(backup.protect(storage), 'leader', earlier);
    };
    const opened = await openStorage({
      random,
      name: profile.storeName,
      fencesOthers: hasStolen,
      onFenced: () => term.abort(),
      // A kernel without its database would keep claiming work, and lose the results.
      onClosed: (storageClosed) => {
        snapshots.setState({ storageClosed });
        void lead(memoryStorage(random));
      },
      // Until the database opens, this tab runs in memory and shows a warning.
      onLate: (storage) =>
        void lead(storage, memory).then((started) => {
          if (started) snapshots.setState({ storageError: '' });
        }),
    });
    // Without a database the tab still works, but stores nothing for others and shows a warning.
    if (!opened.ok) snapshots.setState({ storageError: opened.fault.message });
    const started = await (opened.ok ? lead(opened.value, before) : lead(memory));
    formerLeader?.close();
    if (term.signal.aborted) return;
    if (started && tabs !== undefined)
      atEnd(serveFollowers(tabs, host.bus(), (id) => lull.find(id)));
    const answer = profile.takeAnswer();
    if (answer === undefined || !started) return;
    if (answer !== 'never') void durable.ask();
    await applyAnswer(host.bus(), answer);
  };
  const runForLeader = () => {
    const term = new AbortController();
    const election = electLeaderTab(
      `${profile.storeName}-store`,
      {
        onElected: (hasStolen) => void startAsLeader(hasStolen, term),
        onWaiting: startAsFollower,
        onLost: () => term.abort(),
      },
      clock,
    );
    term.signal.addEventListener('abort', () => {
      election.stop();
      runForLeader();
    });
  };
  runForLeader();
  // The service worker caches every page. Without one, this tab has to load them itself.
  if (import.meta.env.PROD)
    void registerServiceWorker(isHeadless() ? 'headless' : 'visible').then((registered) =>
      registered || isHeadless() ? undefined : prefetchPages(),
    );
  reloadOnNewerSite(snapshots, {
    clock,
    random,
    memory: sessionStorageIfAllowed(),
    isHeld: () => !dispatchEvent(new Event('beforeunload', { cancelable: true })),
    reload: () => void host.stop().finally(() => location.reload()),
  });
  addEventListener('pagehide', () => void host.stop());
  // A page restored from the back/forward cache has already stopped its kernel.
  addEventListener('pageshow', (event) => event.persisted && restart());
}
