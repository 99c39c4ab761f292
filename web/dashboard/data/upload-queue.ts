// The upload queue. Uploads continue when the user navigates to another page.
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import type { Lull } from '../../client/api/types.ts';
import { objectSegmentsMax, segmentBytes } from '../../protocol/limits.ts';
import { uploadSizeError } from './storage-messages.ts';
import { TransferMeter } from '../../protocol/jobs/transfer-meter.ts';
import { formatTransfer } from '../../data/text/format.ts';
import { userMessageOf } from '../shell/deps.ts';

export type UploadStep =
  | { readonly kind: 'waiting' }
  | { readonly kind: 'putting'; readonly doneBytes: number; readonly status: string }
  | { readonly kind: 'put'; readonly id: string }
  | { readonly kind: 'failed'; readonly message: string };

export interface Upload {
  readonly key: number;
  readonly name: string;
  readonly size: number;
  readonly step: UploadStep;
}

const objectBytesMax = objectSegmentsMax * segmentBytes;
/** More concurrent uploads would only share the same links. */
const concurrency = 2;
/** Files per drop, which also bounds the rows shown. */
export const uploadFilesMax = 200;

export type Uploads = ReturnType<typeof createUploads>;

/** Runs `concurrency` uploads at a time, in the order they were added. */
export function createUploads() {
  const store = createStore<readonly Upload[]>(() => []);
  const controllers = new Map<number, AbortController>();
  const files = new Map<number, File>();
  let nextKey = 1;
  const update = (key: number, step: UploadStep) =>
    store.setState((all) => all.map((each) => (each.key === key ? { ...each, step } : each)), true);
  const drop = (matches: (upload: Upload) => boolean) =>
    store.setState((all) => all.filter((each) => !matches(each)), true);

  const next = (lull: Pick<Lull, 'put'>) => {
    if (controllers.size >= concurrency) return;
    const upload = store.getState().find(({ step }) => step.kind === 'waiting');
    if (upload === undefined) return;
    void put(lull, upload.key, files.get(upload.key)!).finally(() => next(lull));
    next(lull);
  };

  const put = async (lull: Pick<Lull, 'put'>, key: number, file: File) => {
    const controller = new AbortController();
    controllers.set(key, controller);
    const meter = new TransferMeter(performance);
    const onProgress = (doneBytes: number) =>
      update(key, {
        kind: 'putting',
        doneBytes,
        status: formatTransfer(meter.read(doneBytes, file.size)),
      });
    onProgress(0);
    try {
      await assertReadable(file);
      const { object } = await lull.put(file, {
        name: file.name,
        type: file.type,
        signal: controller.signal,
        onProgress,
      });
      update(key, { kind: 'put', id: object });
    } catch (error) {
      if (controller.signal.aborted) drop((each) => each.key === key);
      else update(key, { kind: 'failed', message: userMessageOf(error) });
    } finally {
      controllers.delete(key);
      files.delete(key);
    }
  };

  return {
    store,
    /** `allowedBytes` is this browser's storage limit; null until it is known. */
    add(lull: Pick<Lull, 'put'>, dropped: readonly File[], allowedBytes: number | null): void {
      const added = dropped.slice(0, uploadFilesMax).map((file): Upload => {
        const key = nextKey++;
        const error = uploadSizeError(file.name, file.size, allowedBytes, objectBytesMax);
        if (error === null) files.set(key, file);
        return {
          key,
          name: file.name,
          size: file.size,
          step: error === null ? { kind: 'waiting' } : { kind: 'failed', message: error },
        };
      });
      if (dropped.length > uploadFilesMax) {
        const message = `At most ${uploadFilesMax} files can be uploaded at a time: the other ${dropped.length - uploadFilesMax} were skipped.`;
        added.push({ key: nextKey++, name: '', size: 0, step: { kind: 'failed', message } });
      }
      // Finished uploads are listed only until the next drop.
      store.setState(
        (all) => [
          ...all.filter(({ step }) => step.kind === 'waiting' || step.kind === 'putting'),
          ...added,
        ],
        true,
      );
      next(lull);
    },
    cancel(key: number): void {
      files.delete(key);
      controllers.get(key)?.abort();
      drop((each) => each.key === key && each.step.kind === 'waiting');
    },
    /** Removes finished and failed uploads from the list. */
    clear: () => drop(({ step }) => step.kind === 'put' || step.kind === 'failed'),
  };
}

/**
 * A dropped folder appears as an unreadable file, as does a file that was moved after it was
 * chosen.
 */
async function assertReadable(file: File): Promise<void> {
  try {
    await file.slice(0, 1).arrayBuffer();
  } catch {
    throw new Error(
      `${file.name} cannot be read: it is a folder, or it was moved or changed since it was chosen.`,
    );
  }
}

export const uploads = createUploads();

/** Leaving now would lose what only this tab has. */
const warn = (event: BeforeUnloadEvent) => event.preventDefault();
uploads.store.subscribe((all) => {
  const isUploading = all.some(({ step }) => step.kind === 'waiting' || step.kind === 'putting');
  if (isUploading) globalThis.addEventListener('beforeunload', warn);
  else globalThis.removeEventListener('beforeunload', warn);
});

export const useUploads = (): readonly Upload[] => useStore(uploads.store);
