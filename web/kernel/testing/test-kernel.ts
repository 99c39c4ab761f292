// Starts a single kernel with chosen services on the in-memory network.
import { startKernel, type Kernel } from '../kernel.ts';
import { memoryStorage } from '../../platform/memory-storage.ts';
import type { Platform } from '../../platform/ports.ts';
import type { AnyServiceFactory } from '../service-catalogue.ts';
import { recordDecision } from './decision-trail.ts';
import { seededRandom } from './seeded-random.ts';
import { testCoder } from './test-coder.ts';
import { testDigest, testSigner } from './test-crypto.ts';
import { VirtualClock } from './virtual-clock.ts';
import { MemoryNetwork } from './memory-transport.ts';

export interface TestPlatformOptions extends Partial<Platform> {
  /** Seeds the identity and the randomness. */
  readonly name: string;
  readonly clock: Platform['clock'];
}

export interface Report {
  readonly level: 'info' | 'warning' | 'bug';
  readonly message: string;
  readonly detail: unknown;
}

/** A platform that records its reports. It has no peers, sandbox or user unless they are given. */
export function testPlatform({ name, ...ports }: TestPlatformOptions): {
  platform: Platform;
  reports: Report[];
} {
  const { random = seededRandom(name) } = ports;
  const reports: Report[] = [];
  const platform: Platform = {
    random,
    digest: testDigest,
    coder: testCoder,
    signer: testSigner(name),
    storage: ports.storage ?? memoryStorage(random, { durable: true }),
    transport: ports.transport ?? new MemoryNetwork(new VirtualClock(), random).transport(),
    directory: { start: () => undefined, stop: () => undefined },
    sandbox: {
      open: () => Promise.reject(new Error('no sandbox in this test')),
      warm: () => undefined,
    },
    machine: { cores: 2, memoryMiB: null, watch: () => () => undefined, visible: () => true },
    report: (level, message, detail) => reports.push({ level, message, detail }),
    trace: (job, decision) => {
      const { clock, signer } = platform;
      recordDecision({ at: clock.now(), tab: name, identity: signer.identity, job, decision });
    },
    ...ports,
  };
  return { platform, reports };
}

export function bootDocument(
  services: readonly string[],
  bindings: readonly string[] = ['msgpack'],
): string {
  const tags = (tag: string, names: readonly string[]) =>
    names.map((name) => `<${tag} name="${name}"/>`).join('');
  return `<lull version="1"><security-manager/><uri-manager/><dispatcher/><drivers><driver name="webrtc"/></drivers>
    <network-manager>${tags('binding', bindings)}</network-manager><services>${tags('service', services)}</services></lull>`;
}

export interface TestKernel extends Kernel {
  readonly platform: Platform;
  readonly reports: readonly Report[];
}

/** Starts a kernel with these services and no others. @throws Error when it does not start */
export async function testKernel(
  options: TestPlatformOptions & {
    readonly network?: string;
    readonly services?: Readonly<Record<string, AnyServiceFactory>>;
    readonly bindings?: readonly string[];
  },
): Promise<TestKernel> {
  const { network = 'public', services = {}, bindings, ...ports } = options;
  const { platform, reports } = testPlatform(ports);
  const kernel = await startKernel(platform, {
    bootDocument: bootDocument(Object.keys(services), bindings),
    network,
    catalogue: new Map(Object.entries(services)),
  });
  if (!kernel.ok) throw new Error(kernel.fault.message);
  return { ...kernel.value, platform, reports };
}
