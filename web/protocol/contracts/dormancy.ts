// Contract of the dormancy service. An open peer connection keeps a machine from sleeping, so a tab
// that nothing needs closes them all, and is dormant until something does.
import * as v from 'valibot';
import { contract, operation } from '../contract.ts';
import { empty } from '../schemas.ts';

/** How long each kind of use keeps a tab online. */
export const leaseMs = { attention: 90_000, request: 15_000 } as const;
/** The tracker key of the dormant donors that wait for work. */
export const workKey = 'work';
/** That of one dormant donor, for a user who requests its services. */
export const peerKey = (peer: string): string => `peer ${peer}`;

export const dormancyContract = contract({
  name: 'dormancy',
  operations: {
    /** Keeps this tab online for `leaseMs`. A dormant one replies once it has rejoined. */
    renewLease: operation(
      'lease/update',
      'local',
      v.strictObject({ kind: v.picklist(['attention', 'request']) }),
      empty,
    ),

    /**
     * Wakes the dormant tabs that announce one of these tracker keys, and gives them time to
     * join. `isWaking`: some were woken just now, so a failed read is worth repeating.
     */
    wakeTabs: operation(
      'wakes/create',
      'local',
      v.strictObject({ keys: v.array(v.string()) }),
      v.strictObject({ isWaking: v.boolean() }),
    ),
  },
  publishes: {
    /** Unless the tab `isNeeded`, only requests keep it online, so pages must stop polling. */
    state: v.strictObject({ isNeeded: v.boolean() }),
  },
});
