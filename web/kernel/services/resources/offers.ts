// What this tab tells the group about itself.
import type { ResourceState, WorkerCounts } from '../../protocol/contracts/resources.ts';
import { storeNodeReason, type Offer } from '../../protocol/offer.ts';

export interface OfferFacts {
  readonly resources: ResourceState;
  readonly memoryMiB: number | null;
  /** Whether the store outlives the page. */
  readonly durable: boolean;
  readonly isStoreNode: boolean;
  /** In this network's store. */
  readonly keptBytes: number;
  /** 0 if the browser does not say. */
  readonly quotaBytes: number;
  readonly workers: WorkerCounts;
  readonly itemsPerSecond: number;
  readonly stretchSeconds: number | undefined;
}

const mebibyte = 1024 * 1024;

export function offerOf({
  resources,
  memoryMiB,
  durable,
  isStoreNode,
  keptBytes,
  quotaBytes,
  workers,
  itemsPerSecond,
  stretchSeconds,
}: OfferFacts): Offer {
  const usedMiB = Math.round(keptBytes / mebibyte);
  const quotaMiB = quotaBytes === 0 ? resources.limits.storageMiB : Math.floor(quotaBytes / mebibyte);
  const allowedMiB = durable ? Math.min(resources.limits.storageMiB, quotaMiB) : 0;
  const consents = isStoreNode || (resources.donating && mayTravel(resources));
  return {
    state: resources.state,
    reason: isStoreNode ? storeNodeReason : resources.reason.code,
    machine: { cores: resources.coresOfMachine, memoryMiB },
    sandbox: {
      workersAllowed: resources.workersAllowed,
      workersRunning: workers.running + workers.stopping,
      claimed: workers.claimed,
      // Rounded, so that a rate that wavers is not a new offer every second.
      itemsPerSecond: itemsPerSecond < 10 ? Math.round(itemsPerSecond * 10) / 10 : Math.round(itemsPerSecond),
      ...(stretchSeconds === undefined ? {} : { stretchSeconds: rounded(stretchSeconds) }),
    },
    // Keeping other people's data needs no idle machine, only the person's consent and some room.
    storage: { keeps: consents && durable && usedMiB < allowedMiB, usedMiB, allowedMiB },
  };
}

/** More data is only taken while it may be fetched and sent. */
const mayTravel = ({ reasons }: ResourceState) => !reasons.some(({ code }) => travels.has(code));
const travels: ReadonlySet<string> = new Set(['upload-used', 'download-used', 'metered', 'storage-full']);

/** In steps of about an eighth, so that a growing stretch is not a new offer every second. */
function rounded(seconds: number): number {
  if (seconds < 8) return seconds;
  const step = 2 ** (Math.floor(Math.log2(seconds)) - 3);
  return Math.floor(seconds / step) * step;
}

export function sameOffer(a: Offer, b: Offer): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
