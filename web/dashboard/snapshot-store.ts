// The store that pages read, fed by the kernel's publications. It exposes no kernel objects.
import { createStore, type StoreApi } from 'zustand/vanilla';
import { abuseContract, type DeniedState } from '../protocol/contracts/abuse.ts';
import { nameOf } from '../lib/identity/generated-names.ts';
import { appsContract } from '../protocol/contracts/apps.ts';
import { blocksContract } from '../protocol/contracts/blocks.ts';
import { dormancyContract } from '../protocol/contracts/dormancy.ts';
import { executorContract, type Running } from '../protocol/contracts/executor.ts';
import { groupsContract, type GroupsView } from '../protocol/contracts/groups.ts';
import {
  ledgerContract,
  type ClockRelationOfJob,
  type JobSummary,
} from '../protocol/contracts/ledger.ts';
import { membershipContract, type GroupView } from '../protocol/contracts/membership.ts';
import { namesContract } from '../protocol/contracts/names.ts';
import { networkContract, type LinkInfo } from '../protocol/contracts/network.ts';
import { resourcesContract, type ResourceState } from '../protocol/contracts/resources.ts';
import { schedulerContract } from '../protocol/contracts/scheduler.ts';
import type { PublicationOf } from '../protocol/contract.ts';
import type { SiteDescription } from '../protocol/operator/site-description.ts';
import type { RosterTotals } from '../protocol/contracts/roster-listing.ts';
import { storeNodeReason } from '../protocol/donors/offer.ts';
import type { Cancel } from '../platform/ports.ts';
import type { Bus } from '../platform/service.ts';
import { GroupObserver } from './sources/group-observer.ts';
import { withConcurrency, withRepair, type NetworkHistory } from './sources/network-history.ts';
import type { DatedRoster } from './sources/roster-changes.ts';
import { emptyRosterMemory, type RosterMemory } from './sources/roster-memory.ts';
import { countBusyCores, BusyCores } from './sources/busy-cores.ts';
import { bridgeGaps, donorWorkOf } from './sources/donor-work.ts';
import {
  activitySample,
  activitySampleMs,
  withActivitySample,
  type ActivitySample,
} from './sources/last-hour-samples.ts';

export type JoinPhase =
  | { readonly kind: 'starting' }
  /** No server and no other peer: everything works, but only locally. */
  | { readonly kind: 'alone'; readonly message: string }
  | { readonly kind: 'joined' }
  /** The tab has closed its links, so that the machine can sleep. */
  | { readonly kind: 'dormant' }
  /** The directory refused this tab. */
  | { readonly kind: 'refused'; readonly message: string }
  /** The kernel could not start. */
  | { readonly kind: 'failed'; readonly message: string };

/** A publication and its arrival time by performance.now(), to which ages in it are relative. */
export interface Timestamped<T> {
  readonly value: T;
  readonly atMs: number;
}

export interface DashboardSnapshot {
  readonly phase: JoinPhase;
  /** False if the tab is dormant, or will be once it stops making requests. */
  readonly isNeeded: boolean;
  /** The site version of this page; '' until it is known. */
  readonly siteVersion: string;
  /** The site version that the server last reported; '' until it has. */
  readonly siteOffered: string;
  /** Whether the site's operator has replaced the invite link of this tab's network. */
  readonly isLinkReplaced: boolean;
  /** Whether the site admits only the network of its invite link. */
  readonly isSitePrivate: boolean;
  /** Whether anyone may join as a donor, so that jobs are checked by default. */
  readonly hasStrangers: boolean;
  /** Why such a site does not admit this tab. */
  readonly siteRefusal: string | undefined;
  /** How far this machine's clock is ahead (negative: behind); 0 unless it is being corrected. */
  readonly clockAheadMs: number;
  readonly self: { readonly peer: string; readonly identity: string; readonly name: string } | null;
  readonly group: GroupView | null;
  /** The neighbouring groups; null until they are known. */
  readonly groups: Timestamped<GroupsView> | null;
  readonly resources: Timestamped<ResourceState> | null;
  readonly running: Timestamped<readonly Running[]>;
  /** What the sandboxes of jobs and apps hold. */
  readonly usedMemoryMiB: number;
  /** Whether this tab runs an app that is awake. */
  readonly runsApp: boolean;
  /** null until the ledger has responded. */
  readonly jobs: readonly JobSummary[] | null;
  /** Records whether the last search found each job that a page has looked for. */
  readonly isJobFound: Readonly<Record<string, boolean>>;
  /**
   * Jobs from before this time may have advanced while the page was closed. 0 once the tab has met
   * a peer that would know.
   */
  readonly unconfirmedBefore: number;
  readonly contributed: PublicationOf<typeof schedulerContract, 'given'>;
  readonly handOver: Timestamped<PublicationOf<typeof schedulerContract, 'handOver'>> | null;
  readonly hasMuchUnsent: boolean;
  readonly storageUsage: PublicationOf<typeof blocksContract, 'usage'> | null;
  readonly links: readonly LinkInfo[];
  /** Null until it is known. */
  readonly relay: {
    /** The site has a relay or a TURN server. */
    readonly offered: boolean;
    /** The user has chosen to hide their address. */
    readonly only: boolean;
    /** The user has not taken part yet, which hides it too. */
    readonly isVisitor: boolean;
    /** It is hidden, and the site has no way to connect such a tab. */
    readonly isCutOff: boolean;
  } | null;
  /** Of the site's certificate, if that is self-signed. */
  readonly siteFingerprint: string | null;
  readonly siteDescription: SiteDescription | null;
  /** Display names by identity. */
  readonly ownNames: Readonly<Record<string, string>>;
  /** What the operator of the site has denied; null until it is known. */
  readonly denied: DeniedState | null;
  /** False if the browser stores no data, so that each page load gets a new identity. */
  readonly identityPersistent: boolean;
  readonly firstVisit: boolean;
  /** Why no database could be opened; '' if one was. */
  readonly storageError: string;
  /**
   * Why the open store was closed: the browser or the user cleared it, or a newer site took it
   * over. '' while it is open.
   */
  readonly storageClosed: string;
  /** Activity samples of the last hour, the newest last. */
  readonly lastHour: readonly ActivitySample[];
  readonly networkHistory: NetworkHistory;
  /** The totals of the whole network are null until the server has sent them. */
  readonly totals: RosterTotals | null;
  /** Null until a page has asked for one. */
  readonly lastRoster: DatedRoster | null;
  readonly rosterMemory: RosterMemory;
}

export type SnapshotStore = StoreApi<DashboardSnapshot>;

/** A running job publishes dozens of times a second. */
export const drawEveryMs = 250;
/** While this tab computes, every render uses about 3 ms of the CPU time that was donated. */
const computingDrawEveryMs = 500;

export function createSnapshotStore(): SnapshotStore {
  return createStore<DashboardSnapshot>(() => ({
    phase: { kind: 'starting' },
    isNeeded: true,
    siteVersion: '',
    siteOffered: '',
    isLinkReplaced: false,
    isSitePrivate: false,
    hasStrangers: false,
    siteRefusal: undefined,
    clockAheadMs: 0,
    self: null,
    group: null,
    groups: null,
    resources: null,
    running: { value: [], atMs: 0 },
    usedMemoryMiB: 0,
    runsApp: false,
    jobs: null,
    isJobFound: {},
    unconfirmedBefore: Date.now(),
    contributed: {
      parts: 0,
      items: 0,
      cpuMs: 0,
      itemsPerSecond: 0,
      waitingFor: 'It is looking for work.',
    },
    handOver: null,
    hasMuchUnsent: false,
    storageUsage: null,
    links: [],
    relay: null,
    siteFingerprint: null,
    siteDescription: null,
    ownNames: {},
    denied: null,
    identityPersistent: true,
    firstVisit: false,
    storageError: '',
    storageClosed: '',
    lastHour: [],
    networkHistory: [],
    totals: null,
    lastRoster: null,
    rosterMemory: emptyRosterMemory,
  }));
}

/**
 * Feeds `store` from a kernel until `disconnect`. After a kernel restart, connect again with the
 * same store, so that pages and charts retain their state.
 */
export function connectSnapshots(
  bus: Bus,
  store: SnapshotStore = createSnapshotStore(),
): { readonly store: SnapshotStore; readonly disconnect: () => void } {
  const set = store.setState;
  const { soon, immediately, stop } = throttleUpdates(set, () =>
    store.getState().running.value.length > 0 ? computingDrawEveryMs : drawEveryMs,
  );
  const timed = <T>(value: T): Timestamped<T> => ({ value, atMs: performance.now() });
  set({
    self: { peer: bus.self.peer, identity: bus.self.identity, name: nameOf(bus.self.identity) },
  });
  const busy = new BusyCores(performance.now());
  const runs = bridgeGaps(
    (running) => soon({ running: timed(running) }),
    () => store.getState().resources?.value.workersAllowed !== 0,
  );
  const cancels = [
    runs.stop,
    ...recordNetworkHistory(bus, store),
    bus.watch(membershipContract, 'view', (group) =>
      soon({ group, phase: phaseOf(group), ...(knowsProgress(group) && { unconfirmedBefore: 0 }) }),
    ),
    bus.watch(dormancyContract, 'state', soon),
    bus.watch(groupsContract, 'view', (groups) => soon({ groups: timed(groups) })),
    // The user's own actions must show immediately, but traffic is reported for each MiB.
    bus.watch(resourcesContract, 'state', (state) => {
      const shown = store.getState().resources?.value;
      const update =
        shown && withoutCounters(shown) === withoutCounters(state) ? soon : immediately;
      update({ resources: timed(state) });
    }),
    bus.watch(executorContract, 'running', ({ running }) => {
      busy.update(countBusyCores(running), performance.now());
      runs.update(running);
    }),
    bus.watch(executorContract, 'memory', ({ usedMiB }) => soon({ usedMemoryMiB: usedMiB })),
    bus.watch(appsContract, 'apps', ({ apps }) => {
      const runsApp = apps.some(({ here, standing }) => here && standing?.asleep === false);
      if (runsApp !== store.getState().runsApp) immediately({ runsApp });
    }),
    bus.watch(ledgerContract, 'jobs', ({ jobs }) => soon({ jobs })),
    bus.watch(schedulerContract, 'given', (contributed) => soon({ contributed })),
    bus.watch(schedulerContract, 'unsent', ({ isMuch }) => immediately({ hasMuchUnsent: isMuch })),
    bus.watch(schedulerContract, 'handOver', (handOver) =>
      immediately({ handOver: timed(handOver) }),
    ),
    bus.watch(blocksContract, 'usage', (storageUsage) => soon({ storageUsage })),
    bus.watch(namesContract, 'names', ({ names }) =>
      soon({ ownNames: Object.fromEntries(names.map(({ identity, name }) => [identity, name])) }),
    ),
    bus.watch(abuseContract, 'denied', (denied) => soon({ denied })),
    bus.watch(networkContract, 'links', ({ links }) => soon({ links })),
  ];
  const timer = setInterval(() => {
    const { lastHour, resources, running } = store.getState();
    const work = donorWorkOf(running.value);
    const sample = activitySample(busy.mean(performance.now()), resources?.value, work);
    set({ lastHour: withActivitySample(lastHour, sample) });
  }, activitySampleMs);
  return {
    store,
    disconnect: () => {
      clearInterval(timer);
      stop();
      for (const cancel of cancels) cancel();
    },
  };
}

const withoutCounters = (state: ResourceState): string =>
  JSON.stringify({ ...state, today: undefined, quietMs: undefined });

/** Donors and store nodes replicate every job, and a tab that computes makes progress itself. */
const knowsProgress = ({ members: [self, ...others] }: GroupView): boolean =>
  (self?.offer?.sandbox.claimed ?? 0) > 0 ||
  others.some(({ offer }) => offer && (offer.state !== 'off' || offer.reason === storeNodeReason));

/** Listens only to this tab's own kernel, so it causes no traffic. */
function recordNetworkHistory(bus: Bus, store: SnapshotStore): Cancel[] {
  const update = (change: (history: NetworkHistory) => NetworkHistory) =>
    store.setState(({ networkHistory }) => ({ networkHistory: change(networkHistory) }));
  const observer = new GroupObserver(update, () => bus.ask(membershipContract.awaitContacts, {}));
  return [
    bus.watch(membershipContract, 'view', (view) => observer.onView(view)),
    bus.watch(groupsContract, 'view', (groups) => observer.onGroups(groups)),
    bus.watch(blocksContract, 'repaired', (repair) =>
      update((history) => withRepair(history, repair, Date.now())),
    ),
    bus.watch(ledgerContract, 'relations', ({ relations }) => recordConcurrency(store, relations)),
  ];
}

export function recordConcurrency(
  store: SnapshotStore,
  relations: readonly ClockRelationOfJob[],
): void {
  const { networkHistory, group, jobs, clockAheadMs } = store.getState();
  const viewpoint = { group: group?.group, jobs: jobs ?? [], now: Date.now(), clockAheadMs };
  const next = withConcurrency(networkHistory, relations, viewpoint);
  if (next !== networkHistory) store.setState({ networkHistory: next });
}

/**
 * Batches updates: applies one immediately after a quiet period, otherwise at most every
 * `everyMs`.
 */
export function throttleUpdates(
  set: (part: Partial<DashboardSnapshot>) => void,
  everyMs = () => drawEveryMs,
) {
  let pending: Partial<DashboardSnapshot> = {};
  let timer: ReturnType<typeof setTimeout> | undefined;
  let flushedAt = -Infinity;
  const stop = () => {
    clearTimeout(timer);
    timer = undefined;
  };
  const flush = () => {
    stop();
    flushedAt = performance.now();
    const part = pending;
    pending = {};
    set(part);
  };
  return {
    soon: (part: Partial<DashboardSnapshot>) => {
      pending = { ...pending, ...part };
      if (timer !== undefined) return;
      const waitMs = flushedAt + everyMs() - performance.now();
      if (waitMs <= 0) flush();
      else timer = setTimeout(flush, waitMs);
    },
    immediately: (part: Partial<DashboardSnapshot>) => {
      pending = { ...pending, ...part };
      flush();
    },
    stop,
  };
}

/** The group's members, this tab first; undefined while it is joining or dormant. */
export const joinedMembers = ({
  phase,
  group,
}: Pick<DashboardSnapshot, 'phase' | 'group'>): GroupView['members'] | undefined =>
  phase.kind === 'starting' || phase.kind === 'dormant' ? undefined : group?.members;

/**
 * Whether this is a second tab that shows its own state, and not the machine's: it has not heard
 * from the leader tab, which may run another version of the site.
 */
export const isSecondTab = ({ resources }: Pick<DashboardSnapshot, 'resources'>): boolean =>
  resources?.value.reason.code === 'other-tab';

export function phaseOf({ members, signaling, signalingReason }: GroupView): JoinPhase {
  if (signaling === 'dormant') return { kind: 'dormant' };
  if (members.length > 1 || signaling === 'up') return { kind: 'joined' };
  if (signaling === 'joining') return { kind: 'starting' };
  if (signaling === 'refused') return { kind: 'refused', message: signalingReason };
  return { kind: 'alone', message: signalingReason };
}
