import { checkOptions } from '../argument-checks.ts';
import { badInput } from '../errors.ts';
import type { KernelHost } from '../host/kernel-host.ts';
import type { PutOptions } from '../../api/types.ts';
import { putObject, type StoredObject } from './put-get-objects.ts';
import { StagedUploads } from './staged-uploads.ts';

/** Stores the data of `lull.put`, and resolves when its holders have it. @throws LullError */
export function uploadFile(
  host: KernelHost,
  data: Uint8Array | Blob | string,
  options: PutOptions = {},
): Promise<StoredObject> {
  const uploads = new StagedUploads(host);
  return uploads.abandonOnError(async () => {
    checkOptions(options);
    if (options.expiresAt !== undefined && !(options.expiresAt.getTime() > host.clock.wall()))
      throw badInput('"expiresAt" must be in the future.');
    const stored = await putObject(
      host.bus(),
      data,
      host.clock.wall(),
      options,
      (source, settings) => uploads.put(source, { ...settings, nonce: host.random.bytes(16) }),
    );
    let reported = 0;
    const copies = await uploads.finish(options.signal, (sentBytes, totalBytes) => {
      if (sentBytes > reported) options.onProgress?.((reported = sentBytes), totalBytes);
    });
    return { ...stored, copies: copies ?? stored.copies };
  });
}
