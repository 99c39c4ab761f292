// Which input the items of an open job refer to: appends, each behind the one before it, starting with the manifest's own input.
//
//   manifest <- append <- append <- close          two tabs of the submitter may append behind the same one: a tree of which one
//                      \<- append (loses)          path counts
//
// If several stand behind one, the order of arrival does not matter. First comes the one from which, or from whose successors, the submitter
// has taken results; then the lowest version, because whoever knew of another one took a higher version; then the smallest event id. An
// append goes before a close, so that input is not lost because somebody closed the job without knowing of it. Whoever loses appends, or
// closes, again.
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
  /** Batches of which the submitter has taken results. */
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

  /** Takes an append or a close that has passed checks.ts; the job is an open one. */
  add(id: EventId, { version, append, close }: Setting): void {
    const nodes: Node[] = [];
    if (append !== undefined)
      nodes.push({ id, version, after: append.after, batch: { batch: id, first: append.first, input: append.input } });
    // One event may append and close. It then closes behind its own append.
    if (close !== undefined) nodes.push({ id, version, after: append === undefined ? close.after : id, batch: null });
    for (const node of nodes) {
      if (node.batch !== null) this.#nodes.set(id, node);
      const behind = this.#behind.get(node.after);
      if (behind === undefined) this.#behind.set(node.after, [node]);
      else behind.push(node);
    }
    if (nodes.length > 0) this.#walk();
  }

  /** The submitter has taken a result of this batch. */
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

  /** The batches from which results were taken, and all before them. */
  #withTakenBehind(): ReadonlySet<EventId> {
    const all = new Set<EventId>();
    for (const taken of this.#taken) {
      for (let at: EventId | null = taken; at !== null && !all.has(at); at = this.#nodes.get(at)?.after ?? null) all.add(at);
    }
    return all;
  }
}

export const endOf = ({ first, input }: InputBatch) => first + input.items;

/** An append that was written for another place, or for more items than a job may have, does not count. */
const follows = (batch: InputBatch, before: InputBatch) => batch.first === endOf(before) && endOf(batch) <= jobItemsMax;
