// Downloads of objects into files. Like uploads, they continue when the user navigates to another
// page.
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import type { Lull } from '../../client/api/types.ts';
import { save } from '../downloads/save-blob.ts';
import { previewCharactersMax, previewKind, objectFileName } from '../formatting/object-names.ts';
import { TransferMeter } from '../../protocol/jobs/transfer-meter.ts';
import { formatTransfer } from '../../data/text/format.ts';
import { userMessageOf } from '../shell/deps.ts';

export type Preview =
  | { readonly kind: 'image'; readonly url: string }
  | { readonly kind: 'text'; readonly text: string; readonly cut: boolean };

export type Download =
  | { readonly kind: 'getting'; readonly doneBytes: number; readonly status: string }
  | { readonly kind: 'failed'; readonly message: string }
  | { readonly kind: 'got'; readonly preview: Preview | null };

export interface DownloadTarget {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly size: number;
}

const store = createStore<Readonly<Record<string, Download>>>(() => ({}));
const controllers = new Map<string, AbortController>();

const set = (id: string, download: Download | null) =>
  store.setState((all) => {
    const { [id]: before, ...rest } = all;
    if (before?.kind === 'got' && before.preview?.kind === 'image')
      URL.revokeObjectURL(before.preview.url);
    return download === null ? rest : { ...rest, [id]: download };
  }, true);

export const downloads = {
  async start(lull: Pick<Lull, 'get'>, { id, name, type, size }: DownloadTarget): Promise<void> {
    if (controllers.has(id)) return;
    const controller = new AbortController();
    controllers.set(id, controller);
    const meter = new TransferMeter(performance);
    const onProgress = (doneBytes: number) =>
      set(id, { kind: 'getting', doneBytes, status: formatTransfer(meter.read(doneBytes, size)) });
    onProgress(0);
    try {
      const blob = await lull.get(id, {
        signal: controller.signal,
        onProgress,
      });
      // Saved as an opaque type: a browser that opens the file instead of saving it must not render
      // it as a page of our origin.
      save(new Blob([blob], { type: 'application/octet-stream' }), objectFileName(name, id));
      // Only the latest preview is retained.
      for (const [other, download] of Object.entries(store.getState()))
        if (download.kind === 'got') set(other, null);
      set(id, { kind: 'got', preview: await previewOf(blob, type, size) });
    } catch (error) {
      if (controller.signal.aborted) set(id, null);
      else set(id, { kind: 'failed', message: userMessageOf(error) });
    } finally {
      controllers.delete(id);
    }
  },
  stop: (id: string) => controllers.get(id)?.abort(),
  forget: (id: string) => set(id, null),
};

async function previewOf(blob: Blob, type: string, size: number): Promise<Preview | null> {
  switch (previewKind(type, size)) {
    case 'image':
      return { kind: 'image', url: URL.createObjectURL(blob.slice(0, blob.size, type)) };
    case 'text': {
      const text = await blob.text();
      return {
        kind: 'text',
        text: text.slice(0, previewCharactersMax),
        cut: text.length > previewCharactersMax,
      };
    }
    case null:
      return null;
  }
}

export const useDownload = (id: string): Download | undefined => useStore(store, (all) => all[id]);
