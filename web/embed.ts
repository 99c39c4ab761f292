// Entry point of /embed: runs a kernel for one page of another origin. It only wires the adapters, the kernel and the public API to that page.
import { browserClock } from './adapters/browser-clock.ts';
import { browserRandom } from './adapters/browser-random.ts';
import { codecClient } from './adapters/codec-client.ts';
import { openStorage } from './adapters/idb-storage.ts';
import { electSpeaker } from './adapters/profile.ts';
import { relayOnly } from './adapters/relay-only.ts';
import { missingFeature } from './adapters/requirements.ts';
import { rewritten } from './adapters/workers/rewriter-client.ts';
import { clockAheadMs } from './adapters/right-time.ts';
import { loadSite } from './adapters/site-config.ts';
import { trustOwnScripts } from './adapters/trusted-types.ts';
import { identityOfSeed, openIdentity, seedBytes, webDigest, signerOfSeed } from './adapters/web-crypto.ts';
import { bareMachine, noSandbox } from './embed/bare-machine.ts';
import { watchChanges } from './embed/changes.ts';
import { visitor, type Visitor } from './embed/door.ts';
import { EmbedHost } from './embed/host.ts';
import { worldOf } from './embed/world.ts';
import { kernelStarter } from './kernel-starter.ts';
import { bytesOfHex, hexOf } from './kernel/lib/bytes.ts';
import { networkIdOf, publicNetwork } from './kernel/lib/network-key.ts';
import { unwrap } from './kernel/lib/outcome.ts';
import { memoryStorage } from './kernel/memory-storage.ts';
import type { Storage } from './kernel/platform.ts';
import { createLull } from './sdk/lull.ts';
import { PageKernel } from './sdk/page-kernel.ts';

trustOwnScripts();
// Nothing is started or read until the embedding origin is known.
void visitor(window).then(serve);

async function serve({ origin, port, identity: imported, network: networkKeyHex }: Visitor): Promise<void> {
  const missing = missingFeature();
  if (missing !== undefined) {
    port.postMessage({ t: 'refused', fault: { code: 'refused', message: `${missing.what}. ${missing.toDo}` } });
    return;
  }
  const random = browserRandom();
  const clock = browserClock();
  const codec = codecClient(clock);
  const kernel = new PageKernel(clock, random, codec, () => undefined);
  const networkKey = networkKeyHex === null ? undefined : bytesOfHex(networkKeyHex);
  const network = networkKey === undefined ? publicNetwork : await networkIdOf(webDigest.sha256, networkKey);
  const worldFor = (brought: string | null) => worldOf(origin, brought, networkKey === undefined ? null : network);
  const ownName = worldFor(null).identity;
  const opening =
    imported !== null
      ? identityOfSeed(bytesOfHex(imported))
      : ownName === null
        ? identityOfSeed(random.bytes(seedBytes))
        : openIdentity({ random, name: ownName });
  const [site, identity, aheadMs] = await Promise.all([loadSite(), opening, clockAheadMs()]);
  clock.correct(aheadMs);
  const lull = createLull(
    Object.assign(kernel, { runsCode: false, rewrite: rewritten, signerOf: signerOfSeed, rates: site.ok ? site.value.rates : null }),
  );
  const world = worldFor(imported === null || !identity.ok ? null : identity.value.signer.identity);
  new EmbedHost({
    lull,
    port,
    clock,
    watch: (listener) => watchChanges(kernel, listener),
    exportIdentity: async () => hexOf(unwrap(await unwrap(identity).exportSeed())),
    kept: world.store !== null && identity.ok && (imported !== null || identity.value.kept),
  });
  if (!site.ok) return kernel.failed(site.fault);
  if (!identity.ok) return kernel.failed(identity.fault);
  const relay = relayOnly();
  const starter = kernelStarter({
    clock,
    random,
    coder: codec.coder,
    signer: identity.value.signer,
    machine: bareMachine,
    sandbox: () => noSandbox,
    site: site.value,
    joined: { network, ...(networkKey !== undefined && { networkKey }) },
    relay,
  });
  let again: () => void = () => undefined;
  const start = (storage: Storage, profileRole: 'speaker' | 'second', before?: Storage) => {
    again = () => void start(storage, profileRole);
    return kernel.run(() => starter(storage, profileRole, before));
  };
  relay.onChange(() => again());
  /** The in-memory storage used while another tab was the leader. */
  let waited: Storage | undefined;
  const alone = () => void start((waited = memoryStorage(random)), 'second');
  const { store } = world;
  if (store === null) alone();
  else {
    electSpeaker(store, {
      onElected: () => {
        const before = waited;
        waited = undefined;
        const memory = before ?? memoryStorage(random);
        const onLate = (storage: Storage) => void start(storage, 'speaker', memory);
        void openStorage({ random, name: store, onLate }).then((opened) =>
          opened.ok ? start(opened.value, 'speaker', before) : start(memory, 'speaker'),
        );
      },
      onWaiting: alone,
    });
  }
  addEventListener('pagehide', () => void kernel.stop());
  // Restored from the back/forward cache together with its parent: the port still works, and pending requests continue.
  addEventListener('pageshow', (event) => event.persisted && again());
}
