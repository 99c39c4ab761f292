// Orders the appends of an open job. Each append names its predecessor, starting from the manifest's own input.
//
//   manifest <- append <- append <- close     two tabs of the submitter may name the same
//                      \<- append (loses)     predecessor; one path of the tree counts
//
// Conflicts are resolved independently of arrival order. The winner is the append with accepted results in it or its successors; then the lowest version, because a tab that knew of a rival used a higher one; then the smallest event id. An append beats a close, so that a concurrent close loses no input. The losing tab appends or closes again.
import type { EventId } from '../../lib/ids.ts';
import { jobItemsMax } from '../../limits.ts';
import type { InputBatch, JobManifest } from '../../protocol/job-manifest.ts';
import type { Setting } from './settings.ts';

interface Node {
  readonly id: EventId;
  readonly version: number;
  readonly after: EventId | null;
  /** null if it closes the job. */
  readonly batch: InputBatch | null;
}

export class Chain {
  readonly #nodes = new Map<EventId, Node>();
  readonly #behind = new Map<EventId | null, Node[]>();
  /** Batches with accepted results. */
  readonly #taken = new Set<EventId>();
  #batches: readonly InputBatch[];
  #open: boolean;

  constructor(manifest: JobManifest, first: InputBatch = { batch: null, first: 0, input: manifest.input }) {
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
    return endOf(this.#batches.at(-1)!);
  }

  /** Adds an append or close of an open job, which has passed checks.ts. */
  add(id: EventId, { version, append, close }: Setting): void {
    const nodes: Node[] = [];
    if (append !== undefined)
      nodes.push({ id, version, after: append.after, batch: { batch: id, first: append.first, input: append.input } });
    // One event may append and close. The close then follows its own append.
    if (close !== undefined) nodes.push({ id, version, after: append === undefined ? close.after : id, batch: null });
    for (const node of nodes) {
      if (node.batch !== null) this.#nodes.set(id, node);
      const behind = this.#behind.get(node.after);
      if (behind === undefined) this.#behind.set(node.after, [node]);
      else behind.push(node);
    }
    if (nodes.length > 0) this.#walk();
  }

  take(batch: EventId): void {
    if (this.#taken.has(batch)) return;
    this.#taken.add(batch);
    if (!this.#batches.some((each) => each.batch === batch)) this.#walk();
  }

  #walk(): void {
    const taken = this.#withTakenBehind();
    const order = (a: Node, b: Node) =>
      Number(taken.has(b.id)) - Number(taken.has(a.id)) || a.version - b.version || (a.id < b.id ? -1 : 1);
    const batches: InputBatch[] = [this.#batches[0]!];
    for (;;) {
      const last = batches.at(-1)!;
      const behind = this.#behind.get(last.batch) ?? [];
      const [next] = behind.filter(({ batch }) => batch !== null && follows(batch, last)).toSorted(order);
      if (next === undefined) {
        this.#open = !behind.some(({ batch }) => batch === null);
        break;
      }
      batches.push(next.batch!);
    }
    this.#batches = batches;
  }

  #withTakenBehind(): ReadonlySet<EventId> {
    const all = new Set<EventId>();
    for (const taken of this.#taken) {
      for (let at: EventId | null = taken; at !== null && !all.has(at); at = this.#nodes.get(at)?.after ?? null) all.add(at);
    }
    return all;
  }
}

export const endOf = ({ first, input }: InputBatch) => first + input.items;

/** An append that starts at the wrong item, or exceeds the item limit, does not count. */
const follows = (batch: InputBatch, before: InputBatch) => batch.first === endOf(before) && endOf(batch) <= jobItemsMax;
