// Builds the offer that this tab advertises to its group.
import type { ResourceState, WorkerCounts } from '../../../protocol/contracts/resources.ts';
import type { ReasonCode } from '../../../protocol/donors/idle-reasons.ts';
import { storeNodeReason, type Offer, type WebKitSupport } from '../../../protocol/donors/offer.ts';

export interface OfferInputs {
  readonly resources: ResourceState;
  readonly memoryMiB: number | null;
  /** Whether the store outlives the page. */
  readonly durable: boolean;
  readonly isStoreNode: boolean;
  /** In this network's store. */
  readonly storedBytes: number;
  readonly evictableBytes?: number;
  /** 0 if the browser does not say. */
  readonly quotaBytes: number;
  readonly refusesWrites?: boolean;
  /** What may still be downloaded for others today. */
  readonly downloadBytes?: number;
  readonly workers: WorkerCounts;
  readonly itemsPerSecond: number;
  readonly idleSeconds: number | undefined;
  readonly webKit?: WebKitSupport | undefined;
}

const mebibyte = 1024 * 1024;

export function offerOf({
  resources,
  memoryMiB,
  durable,
  isStoreNode,
  storedBytes,
  evictableBytes = 0,
  quotaBytes,
  refusesWrites = false,
  downloadBytes = Infinity,
  workers,
  itemsPerSecond,
  idleSeconds,
  webKit,
}: OfferInputs): Offer {
  const usedMiB = Math.round(storedBytes / mebibyte);
  const evictableMiB = usedMiB - Math.round((storedBytes - evictableBytes) / mebibyte);
  const quotaMiB =
    quotaBytes === 0 ? resources.limits.storageMiB : Math.floor(quotaBytes / mebibyte);
  const allowedMiB = durable ? Math.min(resources.limits.storageMiB, quotaMiB) : 0;
  const downloadMiB = Math.ceil(downloadBytes / mebibyte);
  const consents = isStoreNode || (resources.donating && mayTransfer(resources));
  const { running, stopping, suspended = 0 } = workers;
  const throttle: ReasonCode | '' = suspended > 0 ? 'yielding' : '';
  return {
    state: resources.state,
    reason: isStoreNode ? storeNodeReason : resources.reason.code || throttle,
    machine: { cores: resources.coresOfMachine, memoryMiB },
    sandbox: {
      workersAllowed: resources.workersAllowed,
      workersRunning: running - suspended + stopping,
      claimed: workers.claimed,
      // Rounded, so that a fluctuating rate does not cause a new offer every second.
      itemsPerSecond:
        itemsPerSecond < 10 ? Math.round(itemsPerSecond * 10) / 10 : Math.round(itemsPerSecond),
      ...(idleSeconds === undefined ? {} : { stretchSeconds: rounded(idleSeconds) }),
      ...(webKit && { webKit }),
    },
    // Storing data for others needs no idle machine, only consent and free space.
    storage: {
      keeps: consents && durable && !refusesWrites && usedMiB - evictableMiB < allowedMiB,
      usedMiB,
      ...(evictableMiB > 0 && { evictableMiB }),
      allowedMiB,
      ...(downloadMiB < Math.max(1, allowedMiB) && { downloadMiB }),
    },
  };
}

/** More data is accepted only while it may be downloaded and uploaded. */
const mayTransfer = ({ reasons }: ResourceState) =>
  !reasons.some(({ code }) => transferBlockers.has(code));
const transferBlockers: ReadonlySet<string> = new Set([
  'upload-used',
  'download-used',
  'metered',
  'storage-full',
]);

/**
 * In steps of about an eighth, so that a growing idle period does not cause a new offer every
 * second.
 */
function rounded(seconds: number): number {
  if (seconds < 8) return seconds;
  const step = 2 ** (Math.floor(Math.log2(seconds)) - 3);
  return Math.floor(seconds / step) * step;
}

export function sameOffer(a: Offer, b: Offer): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
