// What a member offers: the state of its machine and of its sandbox. Membership's probes carry it.
import * as v from 'valibot';
import { amount, natural, text } from '../schemas.ts';

export const donorStates = ['off', 'in use', 'cooling', 'idle', 'constrained', 'stopped'] as const;

/** What a donor in WebKit runs. Its stack is also smaller than other browsers'. */
const webKitSchema = v.picklist(['all-jobs', 'only-javascript']);
export type WebKitSupport = v.InferOutput<typeof webKitSchema>;

export const offerSchema = v.strictObject({
  state: v.picklist(donorStates),
  /**
   * A code from protocol/donors/idle-reasons.ts for what limits work; '' if nothing does. A newer
   * tab may send an unknown code.
   */
  reason: text(60),
  machine: v.strictObject({ cores: natural, memoryMiB: v.nullable(amount) }),
  sandbox: v.strictObject({
    workersAllowed: natural,
    workersRunning: natural,
    claimed: natural,
    itemsPerSecond: amount,
    /**
     * How long work typically runs there before it is interrupted: the median of recent idle
     * periods. Absent until there are some.
     */
    stretchSeconds: v.optional(natural),
    webKit: v.optional(webKitSchema),
  }),
  storage: v.strictObject({
    keeps: v.boolean(),
    usedMiB: amount,
    /** The part of `usedMiB` that would make room for new data. */
    evictableMiB: v.optional(amount),
    allowedMiB: amount,
    /**
     * What the member may still download today, if that is less than `allowedMiB`. It is 0 once any
     * limit on traffic applies.
     */
    downloadMiB: v.optional(amount),
  }),
});
export type Offer = v.InferOutput<typeof offerSchema>;

export const isOutOfTraffic = (offer: Offer | null): boolean => offer?.storage.downloadMiB === 0;

/** Whether a copy of this size fits in what the member may still download today. */
export const mayDownload = (offer: Offer | null, bytes: number): boolean =>
  bytes <= (offer?.storage.downloadMiB ?? Infinity) * 2 ** 20;

/**
 * A store node offers the state 'off' with this reason, so that no release counts it as a donor.
 */
export const storeNodeReason = 'store-node';
export const isStoreNode = (offer: Offer | null): boolean => offer?.reason === storeNodeReason;
