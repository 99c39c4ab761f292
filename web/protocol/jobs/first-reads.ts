// Tells a sandbox's first read of some bytes of a shared file, which may have to wait for the
// network, from a repeated one.
import { RangeSet } from '../../lib/collections/range-map.ts';

/** A smaller read counts as its whole block, so that a file allows only so many first reads. */
const blockBytes = 64 * 1024;

export class FirstReads {
  readonly #blocks = new Map<number, RangeSet>();

  /** Records a read. Returns the size of its blocks that no earlier read has touched. */
  add({ file, from, end }: { file: number; from: number; end: number }): number {
    const blocks = this.#blocks.get(file) ?? new RangeSet();
    this.#blocks.set(file, blocks);
    const before = blocks.size;
    blocks.add(Math.floor(from / blockBytes), Math.ceil(end / blockBytes));
    return (blocks.size - before) * blockBytes;
  }
}
