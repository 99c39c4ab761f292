// One tab's kernel: starts what the boot document lists, in order, and stops it in reverse order.
import { hexOf } from '../lib/bytes/bytes.ts';
import { groupId, identityId, isHex64, makePeerId, type GroupId } from '../lib/ids.ts';
import { networkIdOf, trackerSaltOf } from '../lib/identity/network-key-derivation.ts';
import { networkNameOf } from '../lib/identity/rotatable-key.ts';
import { failure, success, unwrap, type Outcome } from '../lib/outcome.ts';
import { clockService, kernelService } from './core-services.ts';
import { Dispatcher } from './dispatcher.ts';
import { serviceStartMsMax, serviceStopMsMax } from '../protocol/limits.ts';
import { parseBootDocument, siteVocabulary, type BootPlan } from '../protocol/boot-document.ts';
import type { Binding } from './network/binding.ts';
import { msgpackBinding } from './network/binding-msgpack.ts';
import { soapBinding } from './network/binding-soap.ts';
import { Introductions } from './network/peer-signaling.ts';
import { NetworkManager } from './network/network-manager.ts';
import { networkService } from './network/network-service.ts';
import type { Cancel, Platform } from '../platform/ports.ts';
import { abuseContract } from '../protocol/contracts/abuse.ts';
import { networkContract } from '../protocol/contracts/network.ts';
import { SecurityManager } from './security-manager.ts';
import {
  serviceCatalogue,
  servicesStartedFirst,
  unlistedServices,
  type ServiceCatalogue,
} from './service-catalogue.ts';
import type { Bus, Self, Service } from '../platform/service.ts';
import { WriteBehindStorage } from './write-behind.ts';

export interface KernelOptions {
  /** The text of boot.xml. */
  readonly bootDocument: string;
  /** The network's id: 'public' unless an invite was followed. */
  readonly network: string;
  /**
   * The key of a private network, whose id is `networkIdOf(key)`. Only peers with the key are
   * admitted.
   */
  readonly networkKey?: Uint8Array | undefined;
  readonly catalogue?: ServiceCatalogue;
  /** The bindings that a boot document may list. Defaults to msgpack and SOAP. */
  readonly bindings?: readonly Binding[];
}

export interface Kernel {
  readonly bus: Bus;
  readonly self: Self;
  /** The running services, in start order. */
  readonly services: readonly string[];
  /** True if no binding is listed, so the tab runs alone. */
  readonly local: boolean;
  /**
   * A message for the user if the network driver failed to start (no WebRTC, for example);
   * otherwise null.
   */
  networkNotice(): string | null;
  /** Stops everything in reverse start order. Idempotent. */
  stop(): Promise<void>;
}

const defaultBindings: readonly Binding[] = [msgpackBinding, soapBinding];

/**
 * Faults: 'malformed' or 'too-large' for the boot document, or the fault of the first service that
 * fails to start. After a fault nothing is running.
 */
export async function startKernel(
  platform: Platform,
  options: KernelOptions,
): Promise<Outcome<Kernel>> {
  const catalogue = options.catalogue ?? serviceCatalogue;
  const bindings = options.bindings ?? defaultBindings;
  const plan = parseBootDocument(options.bootDocument, {
    drivers: siteVocabulary.drivers,
    bindings: bindings.map(({ name }) => name),
    services: [...catalogue.keys()],
  });
  if (!plan.ok) return plan;
  const { network, networkKey } = options;
  // A tab that used a private network's name without its key would admit anyone.
  const expectedNetwork =
    networkKey === undefined ? undefined : await networkIdOf(platform.digest.sha256, networkKey);
  if (expectedNetwork === undefined ? isHex64(network) : expectedNetwork !== network)
    return failure('refused', 'The network key does not match the network.');
  const names = networkKey && {
    network: await networkNameOf(platform.digest.sha256, networkKey),
    networkId: network,
    trackerSalt: await trackerSaltOf(platform.digest.sha256, networkKey),
  };
  return new Boot(platform, names ?? { network }, networkKey, catalogue, bindings).run(plan.value);
}

class Boot {
  #group: GroupId;
  readonly #self: Self;
  readonly #stops: { readonly what: string; readonly stop: () => Promise<void> | void }[] = [];
  #stopping: Promise<void> | undefined;
  #networkNotice: string | null = null;

  constructor(
    private readonly platform: Platform,
    names: Pick<Self, 'network' | 'networkId' | 'trackerSalt'>,
    private readonly networkKey: Uint8Array | undefined,
    private readonly catalogue: ServiceCatalogue,
    private readonly bindings: readonly Binding[],
  ) {
    // Until the directory places it, a tab is a group of its own.
    this.#group = groupId(hexOf(platform.random.bytes(16)));
    const { identity } = platform.signer;
    this.#self = {
      identity,
      ...names,
      peer: makePeerId(identity, platform.random.bytes(8)),
      group: () => this.#group,
    };
  }

  async run(plan: BootPlan): Promise<Outcome<Kernel>> {
    const security = new SecurityManager(this.#self.identity);
    const local = plan.bindings.length === 0;
    const storage = new WriteBehindStorage(this.platform.storage, this.platform.clock);
    this.#stops.push({ what: 'storage', stop: () => storage.flush() });
    const dispatcher = new Dispatcher(
      { ...(local ? offlinePlatform(this.platform) : this.platform), storage },
      security,
      this.#self,
    );
    this.#stops.push({ what: 'requests', stop: () => dispatcher.abortRequests() });
    unwrap(dispatcher.registerOwn(kernelService(dispatcher)));
    unwrap(dispatcher.registerOwn(clockService(this.platform.clock)));
    const network = await this.#startNetwork(plan, dispatcher, security);
    if (!network.ok) {
      await this.#stop();
      return network;
    }
    const more = unlistedServices.filter(
      (name) => this.catalogue.has(name) && !plan.services.includes(name),
    );
    const first = servicesStartedFirst.filter((name) => this.catalogue.has(name));
    const services = [...new Set([...first, ...plan.services, ...more])];
    const starting = this.#startServices(services, dispatcher, security);
    dispatcher.expect(services, starting);
    const started = await starting;
    if (!started.ok) {
      await this.#stop();
      return started;
    }
    return success({
      bus: started.value,
      self: this.#self,
      services,
      local,
      networkNotice: () => this.#networkNotice,
      stop: () => this.#stop(),
    });
  }

  /** Resolves with the kernel's own bus, once the deny list is in force. */
  async #startServices(
    names: readonly string[],
    dispatcher: Dispatcher,
    security: SecurityManager,
  ): Promise<Outcome<Bus>> {
    for (const name of names) {
      const outcome = await this.#startService(name, dispatcher);
      if (!outcome.ok) return outcome;
    }
    const bus = dispatcher.bus('kernel');
    this.#stops.push({ what: 'deny list', stop: enforceDenyList(bus, security) });
    return success(bus);
  }

  /**
   * Loads the network manager. If no binding is listed, it is unloaded again and the tab runs
   * alone.
   */
  async #startNetwork(
    plan: BootPlan,
    dispatcher: Dispatcher,
    security: SecurityManager,
  ): Promise<Outcome<void>> {
    const context = dispatcher.context(networkContract);
    const manager = new NetworkManager({
      platform: this.platform,
      self: this.#self,
      security,
      networkKey: this.networkKey,
      // Unlisted bindings are supported too, in case the remote peer prefers them.
      bindings: [
        ...plan.bindings.map((name) => this.bindings.find((binding) => binding.name === name)!),
        ...this.bindings.filter(({ name }) => !plan.bindings.includes(name)),
      ],
      deliver: (message, from) => dispatcher.receive(message, from),
      changed: (links) => context.publish('links', { links: [...links] }),
      transferring: () => context.publish('transfer', {}),
      linked: (peer) => dispatcher.resubscribe(peer),
      introduced: (peer) => introductions.dial(peer),
    });
    const introductions = new Introductions(context, this.platform.transport, manager);
    if (plan.bindings.length === 0) {
      await manager.stop();
      this.platform.report(
        'info',
        'No protocol binding is listed: the network manager was unloaded and this tab runs alone.',
      );
      return success(undefined);
    }
    dispatcher.connect(manager);
    const registered = dispatcher.registerOwn(
      networkService(manager, introductions, (group) => (this.#group = group)),
    );
    if (!registered.ok) return registered;
    this.#stops.push({
      what: 'network',
      stop: async () => {
        await manager.stop();
        dispatcher.connect(undefined);
        registered.value.remove();
      },
    });
    // Not awaited: the tab must be usable alone while the signaling server is down.
    manager.start().then(
      (up) => {
        if (up.ok) return;
        this.platform.report('warning', `The network driver did not start: ${up.fault.message}`);
        this.#networkNotice = up.fault.message;
      },
      (error: unknown) => this.platform.report('bug', 'the network driver threw', error),
    );
    return success(undefined);
  }

  async #startService(name: string, dispatcher: Dispatcher): Promise<Outcome<void>> {
    const context = dispatcher.contextOf(name);
    let service: Service;
    try {
      const factory = this.catalogue.get(name)!;
      service = factory(context);
    } catch (error) {
      this.platform.report('bug', `${name} could not be created`, error);
      return failure('internal', `The service "${name}" could not be created.`);
    }
    const registered = dispatcher.register(service);
    if (!registered.ok) return registered;
    this.#stops.push({
      what: name,
      stop: async () => {
        await context.scope.close();
        registered.value.remove();
      },
    });
    return this.#withTimeout(serviceStartMsMax, `The service "${name}" did not start`, async () =>
      service.start(),
    );
  }

  /** Runs `work`. An exception is reported as a bug; exceeding `ms` yields 'too-late'. */
  #withTimeout(ms: number, what: string, work: () => Promise<void>): Promise<Outcome<void>> {
    return new Promise((resolve) => {
      const cancel = this.platform.clock.after(ms, () =>
        resolve(failure('too-late', `${what} within ${ms / 1_000} s.`)),
      );
      work().then(
        () => {
          cancel();
          resolve(success(undefined));
        },
        (error: unknown) => {
          cancel();
          this.platform.report('bug', what, error);
          resolve(
            failure(
              'internal',
              `${what}: ${error instanceof Error ? error.message : String(error)}`,
            ),
          );
        },
      );
    });
  }

  #stop(): Promise<void> {
    this.#stopping ??= (async () => {
      for (const { what, stop } of this.#stops.toReversed()) {
        const outcome = await this.#withTimeout(
          serviceStopMsMax,
          `"${what}" did not stop`,
          async () => stop(),
        );
        if (!outcome.ok) this.platform.report('warning', outcome.fault.message);
      }
    })();
    return this.#stopping;
  }
}

/** Closes and refuses links to identities on the operator's deny list. */
function enforceDenyList(bus: Bus, security: SecurityManager): Cancel {
  return bus.watch(abuseContract, 'denied', ({ entries }) => {
    security.setDenied(
      entries.flatMap(({ what, id }) =>
        what === 'identity' || what === 'content' ? [identityId(id)] : [],
      ),
    );
    void bus.ask(networkContract.listLinks, {}).then((reply) => {
      for (const { peer, identity } of reply.ok ? reply.value.body.links : [])
        if (!security.admits(identity)) void bus.ask(networkContract.disconnect, { peer });
    });
  });
}

const noBinding = failure('unreachable', 'This tab runs alone: no network binding is loaded.');

/** The platform of a tab that runs alone: transport and directory are stubs. */
function offlinePlatform(platform: Platform): Platform {
  return {
    ...platform,
    transport: {
      start: () => Promise.resolve(success(undefined)),
      dial: () => Promise.resolve(noBinding),
      introduces: () => false,
      dialThrough: () => Promise.resolve(noBinding),
      answer: () => Promise.resolve(noBinding),
      stop: () => undefined,
    },
    directory: { start: () => undefined, stop: () => undefined },
  };
}
