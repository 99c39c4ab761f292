// The uploads of one submission. A large object is staged: `put` returns its id as soon as it is in
// this tab's store, so that a job can start on it while it is still being sent.
import type { PeerId } from '../../../lib/ids.ts';
import { segmentBytes, slowTransferMsMax, smallBytesMax } from '../../../protocol/limits.ts';
import type { Random } from '../../../platform/ports.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { Bus } from '../../../platform/service.ts';
import { LullError, throwIfAborted, valueOf } from '../errors.ts';
import {
  chained,
  putSegments,
  readHead,
  type PutSettings,
  type SegmentSource,
  type StoredObject,
} from './put-get-objects.ts';
import { untracked, type TrackTransfer } from './transfers.ts';

interface StagedObject {
  readonly stored: StoredObject;
  /** The kernel that is sending it. */
  sender: PeerId;
  readonly stageAgain: () => Promise<StoredObject>;
}

export class StagedUploads {
  readonly #staged: StagedObject[] = [];

  constructor(
    private readonly host: { bus(): Bus; readonly random: Random },
    private readonly track: TrackTransfer = untracked,
  ) {}

  /** `source` may be read more than once. @throws LullError */
  readonly put = async (source: SegmentSource, settings: PutSettings): Promise<StoredObject> => {
    const bus = this.host.bus();
    const sender = bus.self.peer;
    const rest = chained(source());
    const head = await readHead(rest, settings.mayBeKnown === true ? smallBytesMax : segmentBytes);
    if (head.isAll) return putSegments(bus, head.segments, settings);
    const staging: PutSettings = {
      ...settings,
      onSegment: undefined,
      staged: true,
      nonce: this.host.random.bytes(16),
    };
    try {
      const stored = await putSegments(bus, chained(head.segments, rest), staging);
      const stageAgain = () => putSegments(this.host.bus(), source(), staging);
      this.#staged.push({ stored, sender, stageAgain });
      return stored;
    } catch (error) {
      if (!(error instanceof LullError) || error.code !== 'storage') throw error;
      return this.#putDirectly(bus, source, settings);
    }
  };

  /**
   * Resolves when the staged objects have been sent, or no member takes them, with the fewest copies
   * that any has. @throws LullError
   */
  finish(
    signal?: AbortSignal,
    onProgress?: (sentBytes: number, totalBytes: number) => void | Promise<void>,
  ): Promise<number | undefined> {
    const totalBytes = this.#staged.reduce((sum, { stored }) => sum + stored.size, 0);
    return this.track(async (report) => {
      while (this.#staged.length > 0) {
        throwIfAborted(signal);
        const all = await Promise.all(this.#staged.map((staged) => this.#nextStatus(staged)));
        const sentBytes = all.reduce((sum, status) => sum + status.sentBytes, 0);
        report(sentBytes, totalBytes, sentBytes > 0 && all.some(({ isBehind }) => isBehind));
        await onProgress?.(sentBytes, totalBytes);
        if (all.every(({ isDone }) => isDone)) return Math.min(...all.map(({ copies }) => copies));
      }
      return undefined;
    });
  }

  /** If `work` fails, stops the unfinished uploads and frees their space. */
  async abandonOnError<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      await this.abandon();
      throw error;
    }
  }

  async abandon(): Promise<void> {
    for (const { stored } of this.#staged.splice(0))
      await this.host.bus().ask(blocksContract.abortSeeding, { id: stored.object });
  }

  /** What does not fit in this tab's store is sent as it is read. */
  async #putDirectly(
    bus: Bus,
    source: SegmentSource,
    settings: PutSettings,
  ): Promise<StoredObject> {
    if (this.track === untracked) return putSegments(bus, source(), settings);
    let [sentBytes, totalBytes] = [0, 0];
    for await (const segment of source()) {
      throwIfAborted(settings.signal);
      totalBytes += segment.length;
    }
    return this.track((report) => {
      const onSegment = (bytes: number) => {
        settings.onSegment?.(bytes);
        report((sentBytes += bytes), totalBytes);
      };
      return putSegments(bus, source(), { ...settings, onSegment });
    });
  }

  async #nextStatus(staged: StagedObject) {
    const { object: id, size } = staged.stored;
    const ask = () =>
      this.host.bus().ask(blocksContract.pollSeeding, { id }, { timeoutMs: slowTransferMsMax });
    let reply = await ask();
    // A restarted kernel may have another store.
    while (staged.sender !== this.host.bus().self.peer) {
      const sender = this.host.bus().self.peer;
      if ((await staged.stageAgain()).object !== id)
        throw new LullError('conflict', 'The data was changed while it was being uploaded.');
      staged.sender = sender;
      reply = await ask();
    }
    const { copies, progress } = valueOf(reply, 'The upload could not be completed').body;
    return { copies, isDone: progress === null, sentBytes: size, isBehind: false, ...progress };
  }
}
