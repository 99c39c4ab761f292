// Changes the draft from edits, files, samples and the URL, and holds the form's messages.
import { markedLike } from '../../../lib/identity/private-link.ts';
import { useEffect, useState } from 'react';
import { publicNetwork } from '../../../lib/identity/network-key-derivation.ts';
import type { PickedFile } from '../../components/choose-files.tsx';
import type { Sample } from '../../samples/sample.ts';
import { userMessageOf, useDeps } from '../../shell/deps.ts';
import { entryPathOf, type Draft, type FieldError } from '../draft/draft.ts';
import { draftFromFragment } from '../draft/draft-serialization.ts';
import { draftStore } from '../draft/draft-store.ts';
import { withEdit } from '../draft/input-draft.ts';
import { waitForJobSummary } from '../draft/wait-for-job-summary.ts';
import { draftOfJob, draftOfSample } from '../draft/prefill.ts';
import { sampleById } from './sample-picker.tsx';
import { importFiles } from '../files/import-files.ts';
import { draftIfSaved } from '../files/saved-job.ts';

export interface FormMessage {
  readonly tone: 'coral' | 'dusk' | 'tide';
  readonly message: string;
}

/** Chat and mail programs take the punctuation after a link for a part of it. */
const wordIn = (text: string | null | undefined) => text?.replace(/[^\w-].*/s, '') ?? null;

/** `key` identifies the draft in the form. */
export function useDraftEditing(key: string) {
  const { lull, snapshots, profile } = useDeps();
  const start = () => draftStore.start(profile.network?.network ?? publicNetwork);
  const [errors, setErrors] = useState<readonly FieldError[]>([]);
  const [message, setMessage] = useState<FormMessage | null>(null);

  const change = (part: Partial<Draft>) => {
    draftStore.change(part, key);
    setErrors([]);
  };
  const switchDraft = async (command: () => unknown) => {
    setMessage(null);
    setErrors([]);
    try {
      await command();
    } catch (error) {
      setMessage({ tone: 'coral', message: userMessageOf(error) });
    }
  };
  const fill = (load: () => Promise<{ draft: Draft; from: string; message?: string }>) =>
    switchDraft(async () => {
      const filled = await draftStore.fill(load);
      if (filled?.message) setMessage({ tone: 'dusk', message: filled.message });
    });
  const addFiles = async (chosen: Promise<readonly PickedFile[]>) => {
    setMessage(null);
    try {
      const files = await chosen;
      // Reading a folder takes time, in which the user may have gone to another draft.
      const draft = draftStore.draftAt(key);
      if (draft === undefined) return;
      const saved = await draftIfSaved(draft, files);
      if (saved !== undefined) return await fill(async () => saved);
      const { change: taken, message: text } = await importFiles(draft, files);
      // The editor's undo cannot bring back a tab, so other code opens beside a draft with tabs.
      if (draft.modules.length > 0 && entryPathOf({ ...draft, ...taken }) !== entryPathOf(draft))
        return await fill(async () => ({ draft: withEdit(draft, taken), from: text }));
      change(taken);
      if (text !== '') setMessage({ tone: 'tide', message: text });
    } catch (error) {
      setMessage({ tone: 'coral', message: userMessageOf(error) });
    }
  };
  const fillSample = (sample: Sample) =>
    fill(async () => ({ draft: await draftOfSample(sample), from: `Filled in: ${sample.name}.` }));
  const fillFromAddress = ({ searchParams: params, hash }: URL) => {
    const sample = sampleById(wordIn(params.get('sample')));
    const job = wordIn(params.get('from'));
    const results = wordIn(params.get('results'));
    const fragment = wordIn(/^#job=(.*)/.exec(hash)?.[1]);
    if (sample !== undefined) void fillSample(sample);
    else if (job !== null)
      void fill(async () => {
        await lull.ready;
        const old = await lull.find(job);
        const summary = await waitForJobSummary(snapshots, job);
        const failed = [...params.keys()].map(wordIn).includes('failed');
        const { draft: cloned, message: text } = await draftOfJob(old, summary, failed);
        return {
          draft: cloned,
          from: failed
            ? `Edit the code of ${old.name}, then submit it to compute the items without a result.`
            : `Cloned from ${old.name}: change what you like.`,
          message: text,
        };
      });
    else if (results !== null)
      void fill(async () => {
        const { id, name } = await lull.find(results);
        // The user may have written the next step's code already, so this copies their draft.
        await start();
        const { draft } = draftStore.current();
        return {
          draft: { ...draft, kind: 'results', text: { ...draft.text, results: id } },
          from: `The results of ${name} are the input. Write the code for one of them.`,
        };
      });
    else if (fragment !== null)
      void fill(async () => ({
        draft: await draftFromFragment(fragment),
        from: 'This job came from a link. Read its code before you run it: opening a link runs nothing.',
      }));
    // Clear the URL, so that a reload keeps later edits.
    const bare = markedLike(location.origin + location.pathname, location.href);
    if (location.href !== bare) history.replaceState(null, '', bare);
  };
  // Remembered, because in development the effect runs again after it has cleared the URL.
  const [openedAt] = useState(() => new URL(location.href));
  useEffect(() => {
    void start();
    fillFromAddress(openedAt);
    // Opening a job link while on this page changes only the hash.
    const onHashChange = () => fillFromAddress(new URL(location.href));
    globalThis.addEventListener('hashchange', onHashChange);
    return () => {
      globalThis.removeEventListener('hashchange', onHashChange);
      // The form must not change after the user has left the page.
      draftStore.cancelFill();
    };
    // oxlint-disable-next-line react/exhaustive-deps -- its dependencies never change
  }, []);

  return {
    errors,
    setErrors,
    message,
    setMessage,
    change,
    switchDraft,
    fillSample,
    addFiles,
  };
}
