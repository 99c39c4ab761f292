// A Merkle tree over all job logs, keyed by the hex digits of their ids. Descending from the root
// finds the few jobs in which two members differ. `LedgerStore.digest` is not enough: it is an
// incremental XOR, and an author who signs a few hundred events can pick different sets with the
// same XOR (256 linear equations over GF(2)). The leaves hash the clocks, which tell such sets
// apart.
import { concatBytes } from '../../../../lib/bytes/bytes.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { Digest } from '../../../../platform/ports.ts';
import { hashBytesOfNode, nodeChildren } from '../../../../protocol/contracts/ledger.ts';
import type { LedgerStore } from '../storage/ledger-store.ts';
import type { HeldJob } from '../storage/archived-job.ts';

interface Leaf {
  /** The log's digest and size when the hash was computed. */
  readonly of: string;
  readonly hash: Uint8Array;
}

/** Bounded, because the requester chooses the prefix. */
const cachedNodesMax = 512;

export class LedgerMerkleTree {
  readonly #leaves = new WeakMap<HeldJob, Leaf>();
  /** As of `#changes`. */
  readonly #nodes = new Map<string, Promise<Uint8Array>>();
  #changes = -1;

  constructor(
    private readonly digest: Digest,
    private readonly store: LedgerStore,
  ) {}

  /**
   * For each next digit, the first `hashBytesOfNode` bytes of a SHA-256 over all jobs whose ids
   * begin with `prefix` and that digit; zeros if there are none.
   */
  children(prefix: string): Promise<Uint8Array> {
    if (this.#changes !== this.store.index.changes || this.#nodes.size >= cachedNodesMax)
      this.#nodes.clear();
    this.#changes = this.store.index.changes;
    let node = this.#nodes.get(prefix);
    if (node === undefined) this.#nodes.set(prefix, (node = this.#childrenOf(prefix)));
    return node;
  }

  /** The digits at which another tab's children of `prefix` differ from those here. */
  async differingChildren(prefix: string, theirs: Uint8Array): Promise<string[]> {
    const ours = await this.children(prefix);
    const digits: string[] = [];
    for (let digit = 0; digit < nodeChildren; digit++) {
      const at = hashBytesOfNode * digit;
      if (ours.subarray(at, at + hashBytesOfNode).some((byte, i) => byte !== theirs[at + i]))
        digits.push(digit.toString(nodeChildren));
    }
    return digits;
  }

  async #childrenOf(prefix: string): Promise<Uint8Array> {
    const children = new Uint8Array(hashBytesOfNode * nodeChildren);
    await Promise.all(
      Array.from({ length: nodeChildren }, async (_, digit) => {
        const logs = this.store.index.withPrefix(prefix + digit.toString(nodeChildren));
        if (logs.length === 0) return;
        const leaves = await Promise.all(logs.map((log) => this.#leaf(log)));
        const node = await this.digest.sha256(concatBytes(leaves));
        children.set(node.subarray(0, hashBytesOfNode), hashBytesOfNode * digit);
      }),
    );
    return children;
  }

  /**
   * Covers the clock and also the digest, because only that shows a fork, in which two events have
   * one number.
   */
  async #leaf(log: HeldJob): Promise<Uint8Array> {
    const of = `${log.digest} ${log.size}`;
    const cached = this.#leaves.get(log);
    if (cached?.of === of) return cached.hash;
    const hash = await this.digest.sha256(
      encodeWire([log.id, log.exchangeEntry().clock, log.digest]),
    );
    this.#leaves.set(log, { of, hash });
    return hash;
  }
}
