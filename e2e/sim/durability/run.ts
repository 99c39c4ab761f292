// Checks S16. On a random network, a tab stores data and is told its level of durability. All that
// this level is said to survive is then destroyed at once, and a newcomer must get the data.
import { resultType } from '../../../web/protocol/formats/result-metadata.ts';
import { jobId } from '../../../web/lib/ids.ts';
import { unwrap } from '../../../web/lib/outcome.ts';
import { slowTransferMsMax } from '../../../web/protocol/limits.ts';
import {
  durabilityContract,
  type DurabilityLevel,
  type Subject,
} from '../../../web/protocol/contracts/durability.ts';
import type { ServiceCatalogue } from '../../../web/kernel/service-catalogue.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import { fetchObjectBytes, putSegments } from '../../../web/client/sdk/storage/put-get-objects.ts';
import {
  TestNetwork,
  tripled,
  tripleIn,
  type Tab,
} from '../../../web/client/sdk/testing/test-network.ts';
import { SeededRng } from '../seeded-rng.ts';

const kinds = ['file', 'result', 'job'] as const;
const roles = ['donor', 'donor', 'full donor', 'visitor'] as const;
const items = 3;

export interface DurabilityPlan {
  readonly kind: (typeof kinds)[number];
  readonly bytes: number;
  readonly groupSize: number;
  /** In order of arrival. The first stores the data. */
  readonly tabs: readonly ((typeof roles)[number] | 'store node' | 'full store node')[];
}

export function durabilityPlanOf(seed: string): DurabilityPlan {
  const draw = new SeededRng(seed);
  const groupSize = draw.pick([1, 2, 3, 8]);
  const tabs = Array.from({ length: draw.int(2, groupSize + 3) }, () => draw.pick(roles));
  const storeNodes = draw.pick([[], [], ['store node'], ['full store node']] as const);
  return {
    kind: draw.pick(kinds),
    bytes: draw.pick([100, 100_000]),
    groupSize,
    tabs: [draw.pick(['donor', 'visitor'] as const), ...tabs.slice(1), ...storeNodes],
  };
}

interface Stored {
  readonly subject: Subject<DurabilityPlan['kind']>;
  isIntactFor(reader: Tab): Promise<boolean>;
}

async function store(net: TestNetwork, { kind, bytes: size }: DurabilityPlan): Promise<Stored> {
  const { bus, self } = net.tabs[0]!.kernel;
  if (kind === 'job') {
    const { id } = await net.map(items);
    return {
      subject: { kind, id: jobId(id) },
      isIntactFor: async ({ lull }) =>
        (await (await lull.find(id)).values()).join() === tripled(items).join(),
    };
  }
  const bytes = seededRandom('data').bytes(size);
  const type = kind === 'result' ? resultType : '';
  const settings = { name: '', type, expires: net.clock.wall() + 86_400_000 };
  const { object: id } = await net.settle(putSegments(bus, [bytes], settings));
  return {
    subject:
      kind === 'file'
        ? { kind, id, size }
        : { kind, id, size, submitter: self.identity, isSharded: false },
    isIntactFor: async ({ kernel }) =>
      Buffer.compare(await fetchObjectBytes(kernel.bus, id), bytes) === 0,
  };
}

/** `loss` says how the guarantee was broken, if it was. */
export async function checkDurability(
  seed: string,
  plan = durabilityPlanOf(seed),
  services?: ServiceCatalogue,
): Promise<{ level: DurabilityLevel; loss: string | undefined }> {
  // Items outlast the submission, so that the job has no results yet.
  const net = await TestNetwork.open(seed, {
    groups: 0,
    size: plan.groupSize,
    script: tripleIn(20_000),
  });
  const browsers: Tab[] = [];
  for (const [number, role] of plan.tabs.entries()) {
    const isStoreNode = role.endsWith('store node');
    const tab = await net.join(`tab ${number}`, role.endsWith('donor'), {
      ...(services && { services }),
      ...(isStoreNode && { profileRole: 'store' }),
    });
    if (role.startsWith('full')) await net.setLimits([tab], { storageMiB: 0 });
    if (!isStoreNode) browsers.push(tab);
  }
  await net.clock.advance(10_000);

  const author = browsers[0]!;
  const { bus, self } = author.kernel;
  const stored = await store(net, plan);
  const ensuring = bus.ask(durabilityContract.ensureCopies, stored.subject, {
    timeoutMs: slowTransferMsMax,
  });
  const { level } = unwrap(await net.clock.finish(ensuring, slowTransferMsMax)).body;
  if (level === 'local') return { level, loss: undefined };
  await net.kill(
    { replicated: [author], remote: net.inGroups(self.group()), 'backed-up': browsers }[level],
  );

  await net.clock.advance(30_000);
  const reader = await net.join('reader', true);
  await net.clock.advance(10_000);
  const loss = await net
    .settle(stored.isIntactFor(reader), 300_000)
    .then((isIntact) => (isIntact ? undefined : 'The data has changed.'), String);
  return { level, loss };
}
