// Orders the appends of an open job. Each append names its predecessor, starting from the
// manifest's own input.
//
//   manifest <- append <- append <- close     two tabs of the submitter may name the same
//                      \<- append (loses)     predecessor; one path of the tree counts
//
// Conflicts are resolved independently of arrival order. The winner is the append with accepted
// results in it or its successors; then the lowest version, because a tab that knew of a rival used
// a higher one; then the smallest event id. An append beats a close, so that a concurrent close
// loses no input. The losing tab appends or closes again.
import type { EventId } from '../../../../lib/ids.ts';
import { jobItemsMax } from '../../../../protocol/limits.ts';
import type { InputBatch, JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import type { SettingBody } from './settings-fold.ts';

interface ChainNode {
  readonly id: EventId;
  readonly version: number;
  readonly after: EventId | null;
  /** null if it closes the job. */
  readonly batch: InputBatch | null;
}

export class AppendChain {
  readonly #nodes = new Map<EventId, ChainNode>();
  readonly #successors = new Map<EventId | null, ChainNode[]>();
  /** Batches with accepted results. */
  readonly #accepted = new Set<EventId>();
  #batches: readonly InputBatch[];
  #open: boolean;

  constructor(
    manifest: JobManifest,
    first: InputBatch = { batch: null, first: 0, input: manifest.input },
  ) {
    this.#batches = [first];
    this.#open = manifest.open === true;
  }

  /** The batches that count, in order and without gaps. The first is always the manifest's own. */
  get batches(): readonly InputBatch[] {
    return this.#batches;
  }

  /** Whether more may be appended. */
  get open(): boolean {
    return this.#open;
  }

  get tail(): EventId | null {
    return this.#batches.at(-1)!.batch;
  }

  get items(): number {
    return batchEnd(this.#batches.at(-1)!);
  }

  /** Adds an append or close of an open job, which has passed validation.ts. */
  add(id: EventId, { version, append, close }: SettingBody): void {
    const nodes: ChainNode[] = [];
    if (append !== undefined)
      nodes.push({
        id,
        version,
        after: append.after,
        batch: { batch: id, first: append.first, input: append.input },
      });
    // One event may append and close. The close then follows its own append.
    if (close !== undefined)
      nodes.push({ id, version, after: append === undefined ? close.after : id, batch: null });
    for (const node of nodes) {
      if (node.batch !== null) this.#nodes.set(id, node);
      const successors = this.#successors.get(node.after);
      if (successors === undefined) this.#successors.set(node.after, [node]);
      else successors.push(node);
    }
    if (nodes.length > 0) this.#selectPath();
  }

  markAccepted(batch: EventId): void {
    if (this.#accepted.has(batch)) return;
    this.#accepted.add(batch);
    if (!this.#batches.some((each) => each.batch === batch)) this.#selectPath();
  }

  #selectPath(): void {
    const accepted = this.#acceptedWithAncestors();
    const order = (a: ChainNode, b: ChainNode) =>
      Number(accepted.has(b.id)) - Number(accepted.has(a.id)) ||
      a.version - b.version ||
      (a.id < b.id ? -1 : 1);
    const batches: InputBatch[] = [this.#batches[0]!];
    for (;;) {
      const last = batches.at(-1)!;
      const successors = this.#successors.get(last.batch) ?? [];
      const [next] = successors
        .filter(({ batch }) => batch !== null && follows(batch, last))
        .toSorted(order);
      if (next === undefined) {
        this.#open = !successors.some(({ batch }) => batch === null);
        break;
      }
      batches.push(next.batch!);
    }
    this.#batches = batches;
  }

  #acceptedWithAncestors(): ReadonlySet<EventId> {
    const all = new Set<EventId>();
    for (const accepted of this.#accepted) {
      for (
        let at: EventId | null = accepted;
        at !== null && !all.has(at);
        at = this.#nodes.get(at)?.after ?? null
      )
        all.add(at);
    }
    return all;
  }
}

export const batchEnd = ({ first, input }: InputBatch) => first + input.items;

/** An append that starts at the wrong item, or exceeds the item limit, does not count. */
const follows = (batch: InputBatch, before: InputBatch) =>
  batch.first === batchEnd(before) && batchEnd(batch) <= jobItemsMax;
