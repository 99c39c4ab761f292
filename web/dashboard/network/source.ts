// What the Network page asks beyond the snapshots: other tabs for what they run and keep, bridges for how jobs stand, the ledger for a job's clock.
// Only while somebody looks.
import { jobId, peerId, type GroupId, type PeerId } from '../../kernel/lib/ids.ts';
import { unwrap } from '../../kernel/lib/outcome.ts';
import type { Census } from '../../kernel/protocol/census.ts';
import { blocksContract } from '../../kernel/protocol/contracts/blocks.ts';
import { executorContract, type Running } from '../../kernel/protocol/contracts/executor.ts';
import { ledgerContract, type ClockRelationOfJob } from '../../kernel/protocol/contracts/ledger.ts';
import { membershipContract } from '../../kernel/protocol/contracts/membership.ts';
import { networkContract } from '../../kernel/protocol/contracts/network.ts';
import { trackerContract, type GroupStatus } from '../../kernel/protocol/contracts/tracker.ts';
import type { VectorClock } from '../../kernel/protocol/event.ts';
import type { PublicationOf } from '../../kernel/protocol/contract.ts';
import type { Bus } from '../../kernel/service.ts';
import type { Ways } from './ways.ts';

export interface PeerDoings {
  /** null until it has answered. */
  readonly running: readonly Running[] | null;
  readonly kept: Pick<PublicationOf<typeof blocksContract, 'usage'>, 'objects' | 'usedBytes'> | null;
}

export interface NetworkSource {
  /** What a tab runs and keeps, on every change, until it is cancelled. */
  watchPeer(peer: string, listen: (doings: PeerDoings) => void): () => void;
  /** How a member's copies of jobs compare with other groups', on every change, until it is cancelled. */
  watchRelations(member: string, listen: (relations: readonly ClockRelationOfJob[]) => void): () => void;
  /** Rejects with a sentence. */
  clockOf(job: string): Promise<VectorClock>;
  /** Which way this tab's links take now. Rejects with a sentence. */
  ways(): Promise<Ways>;
  /** Every group, from the tracker. Rejects while the server is unreachable. */
  census(): Promise<Census>;
  /** Asked of a member of that group. Rejects if none responds. */
  groupStatus(group: GroupId): Promise<GroupStatus>;
}

/** `bus` is the kernel's of the moment: it is another one when this tab takes the profile's store over. */
export function networkSource(bus: () => Bus): NetworkSource {
  /** Polling sticks to one member, so that it needs only one link. */
  let lastContact: { readonly group: GroupId; readonly peer: PeerId } | undefined;
  const statusFrom = async (group: GroupId, peers: readonly PeerId[]) => {
    for (const peer of peers) {
      const reply = await bus().ask(trackerContract, 'status', 'get', {}, { peer });
      if (!reply.ok || reply.value.body.group !== group) continue;
      lastContact = { group, peer };
      return reply.value.body;
    }
    return undefined;
  };
  return {
    async census() {
      const { census } = unwrap(await bus().ask(trackerContract, 'census', 'get', {})).body;
      if (census === null) throw new Error('The server cannot be reached.');
      return census;
    },
    async groupStatus(requested) {
      const { group, contacts, online } = unwrap(await bus().ask(trackerContract, 'contacts', 'get', { group: requested })).body;
      if (online && contacts.length === 0) throw new Error('All members of this group have left.');
      const status = await statusFrom(group, lastContact?.group === group ? [lastContact.peer, ...contacts] : contacts);
      if (status === undefined)
        throw new Error('No member of this group responds. They may be unreachable, or run an older version of Lull.');
      return status;
    },
    watchPeer(peer, listen) {
      const options = { peer: peerId(peer) };
      let doings: PeerDoings = { running: null, kept: null };
      const tell = (news: Partial<PeerDoings>) => listen((doings = { ...doings, ...news }));
      const cancels = [
        bus().watch(executorContract, 'running', ({ running }) => tell({ running }), options),
        bus().watch(blocksContract, 'usage', ({ objects, usedBytes }) => tell({ kept: { objects, usedBytes } }), options),
      ];
      return () => {
        for (const cancel of cancels) cancel();
      };
    },
    watchRelations: (member, listen) =>
      bus().watch(ledgerContract, 'relations', ({ relations }) => listen(relations), { peer: peerId(member) }),
    async clockOf(job) {
      const answer = await bus().ask(ledgerContract, 'decisions', 'get', { job: jobId(job) });
      if (!answer.ok) throw new Error(answer.fault.message);
      return answer.value.body.clock;
    },
    async ways() {
      const [links, ways, others] = await Promise.all([
        bus().ask(networkContract, 'links', 'query', {}),
        bus().ask(networkContract, 'routes', 'query', {}),
        bus().ask(membershipContract, 'unreached', 'query', {}),
      ]);
      const { routes, obstacle } = unwrap(ways).body;
      const by = new Map(routes.map(({ peer, route }) => [peer, route]));
      const open = unwrap(links).body.links.map(
        ({ peer, bytesIn, bytesOut }) => [peer, { route: by.get(peer) ?? null, bytesIn, bytesOut }] as const,
      );
      return { links: new Map(open), obstacle, unreached: unwrap(others).body.peers };
    },
  };
}
