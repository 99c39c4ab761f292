// Describes what the gateway is sending to the network, for clients whose requests wait for it.
import type { NodeNet } from '../../node/connect.ts';
import { uploadStatusOf } from '../../sdk/storage/transfer-status.ts';
import type { ObjectRef, PutOptions } from '../../sdk/types.ts';

export class RunningUploads {
  readonly #puts = new Map<Blob, string>();

  async put(net: NodeNet, data: Blob, options: PutOptions): Promise<ObjectRef> {
    const startedAt = performance.now();
    const onProgress = (sentBytes: number, totalBytes: number) => {
      const progress = { sentBytes, totalBytes, isBehind: false };
      this.#puts.set(data, uploadStatusOf(progress, performance.now() - startedAt));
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
