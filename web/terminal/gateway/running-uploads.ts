// Describes what the gateway is sending to the network, for clients whose requests wait for it.
import type { NodeNet } from '../../client/node/connect.ts';
import type { ObjectRef, PutOptions } from '../../client/api/types.ts';
import { TransferMeter } from '../../protocol/jobs/transfer-meter.ts';
import { describeActivity } from '../../data/text/describe-activity.ts';

export class RunningUploads {
  readonly #puts = new Map<Blob, string>();

  async put(net: NodeNet, data: Blob, options: PutOptions): Promise<ObjectRef> {
    const meter = new TransferMeter(performance);
    const onProgress = (sentBytes: number, totalBytes: number) => {
      const upload = meter.read(sentBytes, totalBytes);
      this.#puts.set(data, describeActivity({ kind: 'uploading', ...upload, isBehind: false }));
    };
    try {
      return await net.put(data, { ...options, onProgress });
    } finally {
      this.#puts.delete(data);
    }
  }

  describe(net: NodeNet): string[] {
    const jobs = net.jobs().filter(({ state, reason }) => state === 'uploading' && reason !== '');
    return [...this.#puts.values(), ...jobs.map(({ reason }) => reason)];
  }
}
