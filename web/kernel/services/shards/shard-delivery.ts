// Bundles a shard's results and delivers them to the job's home.
import type { JobId, PeerId } from '../../../lib/ids.ts';
import { unwrap, type Outcome } from '../../../lib/outcome.ts';
import { hull, union, type RangeList } from '../../../lib/collections/range-list.ts';
import { expiryGraceMs, slowTransferMsMax } from '../../../protocol/limits.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { shardsContract } from '../../../protocol/contracts/shards.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { shardRangesMax, type Delivery, type Shard } from '../../../protocol/jobs/shard.ts';
import { jobTagOf } from '../../../protocol/objects/retention-record.ts';
import type { Bus } from '../../../platform/service.ts';

export type CallHome = <T>(request: (peer: PeerId) => Promise<Outcome<T>>) => Promise<Outcome<T>>;

interface PreparedDelivery {
  /** Undefined if all results were lost. */
  readonly delivery: Delivery | undefined;
  /** The delivered items, and those whose results are lost. */
  readonly settled: RangeList;
}

export class ShardDeliverer {
  /** Cached between attempts, so that an unreachable home does not cause a new bundle each time. */
  #prepared: PreparedDelivery | undefined;

  constructor(
    private readonly bus: Bus,
    private readonly job: JobId,
    private readonly manifest: JobManifest,
    private readonly callHome: CallHome,
  ) {}

  /**
   * Returns the items that the group is done with. Those that home has not recorded are leased
   * again.
   * @throws FaultError
   */
  async deliver(shard: Shard): Promise<RangeList> {
    const { delivery, settled } = (this.#prepared ??= await this.#pack(shard));
    const send = (peer: PeerId) =>
      this.bus.ask(
        shardsContract.deliver,
        { job: this.job, delivery: delivery! },
        { peer, timeoutMs: slowTransferMsMax },
      );
    const reply = delivery && (await this.callHome(send));
    if (reply?.ok === false && reply.fault.code !== 'malformed') {
      if (reply.fault.code === 'not-found') this.#prepared = undefined;
      unwrap(reply);
    }
    this.#prepared = undefined;
    return settled;
  }

  async #pack({ lease, batch, round }: Shard): Promise<PreparedDelivery> {
    const { bus, job, manifest } = this;
    const { body, buffers } = unwrap(await bus.ask(ledgerContract.exportBundle, { job, lease }));
    const objects = [...new Set(body.spans.flatMap(({ results }) => results))];
    const settled = union(body.spans.map(({ range }) => range));
    const request = {
      objects,
      header: body.header,
      expires: manifest.expires + expiryGraceMs,
      softExpiry: manifest.softExpiry,
      owner: manifest.submitter,
      job: jobTagOf(manifest, settled.length > 0 ? hull(settled) : undefined),
    };
    const { id, missing } = unwrap(
      await bus.ask(blocksContract.createBundle, request, {
        buffers,
        timeoutMs: slowTransferMsMax,
      }),
    ).body;
    const held = body.spans.filter(({ results }) =>
      results.some((result) => !missing.includes(result)),
    );
    const ranges = union(held.map(({ range }) => range)).slice(0, shardRangesMax);
    return {
      delivery:
        ranges.length === 0
          ? undefined
          : {
              lease,
              ...(batch && { batch }),
              round,
              ranges,
              bundle: id,
              groups: [bus.self.group()],
            },
      settled,
    };
  }
}
