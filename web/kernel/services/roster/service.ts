// The roster service lists the machines of all groups, including dormant donors. Each tab speaks
// only for itself, through the tracker: a listing that members passed on would let them speak for
// each other, and would not reach the dormant tabs without waking them.
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { GroupId, IdentityId } from '../../../lib/ids.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { membershipContract, type Member } from '../../../protocol/contracts/membership.ts';
import { namesContract } from '../../../protocol/contracts/names.ts';
import {
  jobPrefixChars,
  rosterContract,
  type Roster,
  type StatusReport,
} from '../../../protocol/contracts/roster.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import { isWorking } from '../../../protocol/donors/peer-state.ts';
import type { ServiceFactory } from '../../../platform/service.ts';
import { reportedNames, rosterOf, type KnownReport } from './build-roster.ts';
import { ListingReader } from './listing-reader.ts';
import { ReportCipher } from './report-cipher.ts';
import { Reporter } from './reporter.ts';

export const rosterService: ServiceFactory<typeof rosterContract> = (context) => {
  const { self, platform } = context;
  const cipher = new ReportCipher(self, platform.random);
  const reporter = new Reporter(context, cipher, ownReport);
  const reader = new ListingReader(context, cipher);
  /** This tab comes first. */
  let members: readonly Member[] = [];
  let names: ReadonlyMap<IdentityId, string> = new Map();
  let isOnline = false;
  let lastState = '';

  /** What this tab knows of a member of its own group. */
  const reportOf = ({ identity, offer }: Member): KnownReport => ({
    name: names.get(identity) ?? '',
    offer: offer && { state: offer.state, reason: offer.reason, sandbox: offer.sandbox },
    itemTime: null,
  });

  async function ownReport(): Promise<StatusReport> {
    const reply = await context.ask(executorContract.getItemTime, {});
    const itemTime = reply.ok ? reply.value.body.itemTime : null;
    const work = await context.ask(schedulerContract.getState, {});
    return {
      ...reportOf(members[0]!),
      browser: platform.machine.browser ?? '',
      items: work.ok ? work.value.body.itemsDone - work.value.body.itemsFailed : 0,
      itemTime: itemTime && { ...itemTime, job: itemTime.job.slice(0, jobPrefixChars) },
    };
  }

  function reportIfChanged(): void {
    const offer = members[0]?.offer ?? null;
    const state = JSON.stringify([
      names.get(self.identity),
      offer?.state,
      offer?.reason,
      offer?.sandbox.workersAllowed,
      offer?.sandbox.webKit,
      isWorking({ offer }),
    ]);
    if (state !== lastState) reporter.onStateChange();
    lastState = state;
  }

  /** Without the server, the group's own view is all there is. */
  function rosterOfOwnGroup(): Roster {
    const group = self.group();
    const tabs = members.map((member) => ({
      ...member,
      group,
      isDormant: false,
      isSilent: member.status === 'suspect',
      report: reportOf(member),
    }));
    const groups = [{ group, tabs: tabs.length, stats: null, peers: tabs.map(({ peer }) => peer) }];
    const totals = { machines: 0, donors: 0, cores: 0, busy: 0, groups: 1, jobs: 0 };
    return { ...rosterOf({ totals, groups, tabs }, self.peer), extent: 'offline' };
  }

  /** Throws unless the tab is offline, so that nobody takes one group for the whole network. */
  function fallBack(): Roster {
    if (isOnline) throw new FaultError('unreachable', 'The server is not answering.');
    return rosterOfOwnGroup();
  }

  async function listMachines(opened: GroupId[], awaitsSilence: boolean): Promise<Roster> {
    const listing = isOnline ? await reader.read(opened, awaitsSilence) : undefined;
    if (listing === undefined) return fallBack();
    await context.ask(namesContract.recordNames, { names: reportedNames(listing.tabs) });
    return rosterOf(listing, self.peer);
  }

  return {
    contract: rosterContract,
    handlers: {
      listMachines: ({ opened = [], awaitsSilence = false }) => listMachines(opened, awaitsSilence),
      getTotals: async () => {
        const reply = await context.ask(trackerContract.getTotals, {});
        return (reply.ok ? reply.value.body.totals : null) ?? fallBack().totals;
      },
    },
    start() {
      context.watch(membershipContract, 'view', (view) => {
        members = view.members;
        isOnline = view.signaling === 'up';
        if (!isOnline) reader.reset();
        reportIfChanged();
      });
      context.watch(namesContract, 'names', (known) => {
        names = new Map(known.names.map(({ identity, name }) => [identity, name]));
        reportIfChanged();
      });
      context.watch(trackerContract, 'watched', ({ everyMs }) => reporter.onWatch(everyMs));
    },
  };
};
