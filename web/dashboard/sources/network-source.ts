// The Network page's kernel requests beyond the snapshots: peers' activity, ledger comparisons,
// vector clocks, routes and the roster. They run only while the page is open.
import { peerId, type GroupId, type JobId, type PeerId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { rosterContract, type Roster } from '../../protocol/contracts/roster.ts';
import type { RosterTotals } from '../../protocol/contracts/roster-listing.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { dormancyContract } from '../../protocol/contracts/dormancy.ts';
import { executorContract, type Running } from '../../protocol/contracts/executor.ts';
import {
  ledgerContract,
  type ClockRelationOfJob,
  type DonorWork,
} from '../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { trackerContract, type GroupStatus } from '../../protocol/contracts/tracker.ts';
import type { VectorClock } from '../../protocol/jobs/ledger-event.ts';
import type { PublicationOf } from '../../protocol/contract.ts';
import {
  networkContract,
  type LinkRoute,
  type Obstacle,
} from '../../protocol/contracts/network.ts';
import type { Bus } from '../../platform/service.ts';
import { kernelContract, type ListedService } from '../../protocol/contracts/kernel.ts';

export interface PeerActivity {
  /** null until the peer has responded. */
  readonly running: readonly Running[] | null;
  readonly storageUsage: PublicationOf<typeof blocksContract, 'stored'> | null;
}

/** The route and traffic of one link. */
export interface LinkDetails {
  /** null until it is known. */
  readonly route: LinkRoute | null;
  readonly binding: string;
  readonly bytesIn: number;
  readonly bytesOut: number;
}

export interface Connectivity {
  /** By peer. */
  readonly links: ReadonlyMap<string, LinkDetails>;
  /** How many tabs of the group cannot be reached. */
  readonly unreached: number;
  readonly obstacle: Obstacle | null;
}

export interface JobClocks {
  readonly own: VectorClock;
  readonly others: ReadonlyMap<PeerId, VectorClock>;
}

const clockTimeoutMs = 2_000;
/** No ledger with events has this digest, so a member replies with its clock even if it is equal. */
const noDigest = '0'.repeat(64);

export interface NetworkSource {
  /** Postpones this tab's dormancy. */
  stayOnline(): void;
  /** Subscribes to what a peer runs and stores. */
  watchPeer(peer: string, listen: (activity: PeerActivity) => void): () => void;
  /** Unlike `lull.services`, it wakes no dormant donor. Rejects if the peer does not respond. */
  servicesOf(peer: string): Promise<readonly ListedService[]>;
  /** Subscribes to how a member's ledgers compare with other groups'. */
  watchRelations(
    member: string,
    listen: (relations: readonly ClockRelationOfJob[]) => void,
  ): () => void;
  /** Lets this tab see repairs, even if it stores nothing itself. */
  followHoldings(): void;
  /** What the members have computed for recent jobs. */
  donorWork(): Promise<readonly DonorWork[]>;
  /**
   * A job's vector clock in this tab, and in those of `members` that respond. Rejects with a message
   * for the user.
   */
  clocksOf(job: JobId, members: readonly PeerId[]): Promise<JobClocks>;
  /** The current routes of this tab's links. Rejects with a message for the user. */
  ways(): Promise<Connectivity>;
  /** A large network's roster lists only this tab's group and the `opened` ones. */
  roster(opened: GroupId[]): Promise<Roster>;
  totals(): Promise<RosterTotals>;
  /** Requested from a member of that group. Rejects if none responds. */
  groupStatus(group: GroupId): Promise<GroupStatus>;
}

/** `bus` is a getter, because the kernel restarts when this tab takes over the profile's store. */
export function networkSource(bus: () => Bus): NetworkSource {
  /** Polling sticks to one member, so that it needs only one link. */
  let lastContact: { readonly group: GroupId; readonly peer: PeerId } | undefined;
  const statusFrom = async (group: GroupId, peers: readonly PeerId[]) => {
    for (const peer of peers) {
      const reply = await bus().ask(trackerContract.getGroupStatus, {}, { peer });
      if (!reply.ok || reply.value.body.group !== group) continue;
      lastContact = { group, peer };
      return reply.value.body;
    }
    return undefined;
  };
  return {
    stayOnline: () => void bus().ask(dormancyContract.renewLease, { kind: 'attention' }),
    roster: async (opened) => unwrap(await bus().ask(rosterContract.listMachines, { opened })).body,
    totals: async () => unwrap(await bus().ask(rosterContract.getTotals, {})).body,
    async groupStatus(requested) {
      const { group, contacts, online } = unwrap(
        await bus().ask(trackerContract.getContacts, { group: requested }),
      ).body;
      if (online && contacts.length === 0) throw new Error('All members of this group have left.');
      const status = await statusFrom(
        group,
        lastContact?.group === group ? [lastContact.peer, ...contacts] : contacts,
      );
      if (status === undefined)
        throw new Error('No member of this group responds. They may be unreachable.');
      return status;
    },
    watchPeer(peer, listen) {
      const options = { peer: peerId(peer) };
      let activity: PeerActivity = { running: null, storageUsage: null };
      const notify = (update: Partial<PeerActivity>) =>
        listen((activity = { ...activity, ...update }));
      const cancels = [
        bus().watch(executorContract, 'running', ({ running }) => notify({ running }), options),
        bus().watch(blocksContract, 'stored', (storageUsage) => notify({ storageUsage }), options),
      ];
      return () => {
        for (const cancel of cancels) cancel();
      };
    },
    servicesOf: async (peer) =>
      unwrap(await bus().ask(kernelContract.listServices, {}, { peer: peerId(peer) })).body,
    watchRelations: (member, listen) =>
      bus().watch(ledgerContract, 'relations', ({ relations }) => listen(relations), {
        peer: peerId(member),
      }),
    followHoldings: () => void bus().ask(blocksContract.followHoldings, {}),
    donorWork: async () => unwrap(await bus().ask(ledgerContract.listDonorWork, {})).body.work,
    async clocksOf(job, members) {
      const { clock: own } = unwrap(await bus().ask(ledgerContract.getFold, { job })).body;
      const query = {
        jobsKnown: noDigest,
        // The empty window keeps other jobs out of the reply.
        window: { after: job, until: job },
        clocks: [{ job, clock: own, digest: noDigest }],
        over: [],
      };
      const replies = await Promise.all(
        members.map(async (peer) => {
          const reply = await bus().ask(ledgerContract.exchangeClocks, query, {
            peer,
            timeoutMs: clockTimeoutMs,
          });
          return reply.ok ? [[peer, reply.value.body.clocks[0]?.clock ?? {}] as const] : [];
        }),
      );
      return { own, others: new Map(replies.flat()) };
    },
    async ways() {
      const [links, ways, others] = await Promise.all([
        bus().ask(networkContract.listLinks, {}),
        bus().ask(networkContract.listRoutes, {}),
        bus().ask(membershipContract.countUnreached, {}),
      ]);
      const { routes, obstacle } = unwrap(ways).body;
      const by = new Map(routes.map(({ peer, route }) => [peer, route]));
      const open = unwrap(links).body.links.map(
        ({ peer, binding, bytesIn, bytesOut }) =>
          [peer, { route: by.get(peer) ?? null, binding, bytesIn, bytesOut }] as const,
      );
      return { links: new Map(open), obstacle, unreached: unwrap(others).body.peers };
    },
  };
}
