// The dormancy service lets an unneeded tab's machine sleep (presence.ts), and wakes the dormant
// tabs that this one needs (waker.ts). policy.ts makes the decisions.
import { appsContract } from '../../../protocol/contracts/apps.ts';
import { dormancyContract, workKey } from '../../../protocol/contracts/dormancy.ts';
import { kernelContract } from '../../../protocol/contracts/kernel.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceFactory } from '../../../platform/service.ts';
import { donorKey, hasWork, mayCompute, ownJobs, wantsDonors, type Facts } from './policy.ts';
import { Presence } from './presence.ts';
import { Waker } from './waker.ts';

/** Each call wakes a limited number of donors, so a large job gathers them gradually. */
const callEveryMs = 10_000;
/** By then, a tab that has just joined knows the jobs of its group. */
const arrivalMs = 3_000;
/** Input that is at most this old has just happened. A pointer reports it far more often. */
const inputMs = 1_000;

export const dormancyService: ServiceFactory<typeof dormancyContract> = (context) => {
  const { platform, self, scope } = context;
  const { identity } = self;
  let facts: Facts = {
    peer: self.peer,
    identity,
    resources: undefined,
    members: [],
    jobs: [],
    apps: [],
    userServices: 0,
  };
  let isOnline = false;
  let calledAt = -Infinity;
  let inputAt = -Infinity;
  const presence = platform.mayGoDormant ? new Presence(context, () => facts) : undefined;
  const waker = new Waker(context, (woken) =>
    facts.members.some(({ peer, offer }) => peer === woken && offer !== null),
  );

  const callForDonors = new Timer(scope, () => {
    if (!isOnline || !wantsDonors(facts)) return;
    calledAt = scope.now();
    callForDonors.start(callEveryMs);
    void waker.wake([workKey]);
  });
  const offerToCompute = new Timer(scope, () => {
    if (facts.jobs.length === 0) void waker.wake([donorKey]);
  });
  // Donors may have finished the user's jobs and gone dormant while this tab was away.
  const askForProgress = new Timer(scope, () => {
    if (ownJobs(facts).length > 0) void waker.wake([`jobs ${identity}`]);
  });

  function update(change: Partial<Facts>): void {
    const couldCompute = mayCompute(facts);
    facts = { ...facts, ...change };
    if (mayCompute(facts) && !couldCompute) {
      void presence?.renew('attention');
      offerToCompute.restart(arrivalMs);
    }
    presence?.update();
    if (isOnline && wantsDonors(facts)) callForDonors.start(calledAt + callEveryMs - scope.now());
  }

  return {
    contract: dormancyContract,
    handlers: {
      renewLease: async ({ kind }) => {
        await presence?.renew(kind);
        return {};
      },
      wakeTabs: async ({ keys }) => ({ isWaking: await waker.wake(keys) }),
    },
    start() {
      presence?.start();
      context.watch(membershipContract, 'view', ({ members, signaling }) => {
        if (signaling === 'up' && !isOnline) askForProgress.restart(arrivalMs);
        isOnline = signaling === 'up';
        update({ members });
      });
      context.watch(resourcesContract, 'state', (resources) => {
        if (resources.quietMs <= inputMs && scope.now() - inputAt > inputMs) {
          inputAt = scope.now();
          void presence?.renew('attention');
        }
        update({ resources });
      });
      context.watch(ledgerContract, 'jobs', ({ jobs }) => update({ jobs: jobs.filter(hasWork) }));
      context.watch(kernelContract, 'userServices', ({ count }) => update({ userServices: count }));
      // Only a donor, which the next request would wake anyway. Strangers keep no visitor online.
      context.watch(kernelContract, 'userRequest', () => {
        if (facts.resources?.donating === true) void presence?.renew('request');
      });
      context.watch(appsContract, 'apps', ({ apps }) =>
        update({ apps: apps.filter(({ here, history }) => here && history.members.length > 0) }),
      );
    },
  };
};
