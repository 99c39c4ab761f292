// After a trial with long items, recommends checkpoints so that work survives a donor leaving.
import { useEffect, useState } from 'react';
import { descriptorOf } from '../../../client/api/runtimes.ts';
import { itemMsDefault } from '../../../protocol/limits.ts';
import { usesCheckpoints } from '../../../data/text/code/uses-checkpoints.ts';
import { compileDraft } from '../draft/compile-draft.ts';
import { codeOf, type Draft } from '../draft/draft.ts';
import { runtimeForms } from '../draft/runtime-forms.ts';
import type { TrialResult } from '../../sources/trial-source.ts';

/** Checkpoints are sent this often, so shorter items gain little. */
const longMs = 10_000;

export function LongItemAdvice({ draft, tried }: { draft: Draft; tried: TrialResult }) {
  const { runtime } = draft;
  const hasLongItems = tried.items.some(({ tookMs }) => tookMs >= longMs);
  const [savesState, setSavesState] = useState(true);
  useEffect(() => {
    if (!hasLongItems) return;
    void compileDraft(draft)
      .then((compiled) => {
        const imported = draft.runtime === 'js' ? draft.modules.map(({ text }) => text) : [];
        const texts = [codeOf(compiled.draft), ...imported];
        return Promise.all(texts.map((text) => usesCheckpoints(draft.runtime, text)));
      })
      .then((uses) => setSavesState(uses.includes(true)));
  }, [hasLongItems, draft]);
  const isTransparent = descriptorOf(runtime).checkpoints === 'transparent';
  const isSaved = isTransparent
    ? (draft.kept.checkpoints ?? Number(draft.itemMinutes) * 60_000 > itemMsDefault)
    : savesState;
  if (isSaved || !hasLongItems) return null;
  return (
    <p className="sm">
      <b>These items are long, and start over when a donor leaves.</b>{' '}
      {isTransparent ? (
        'Set “Item timeout” to more than a minute, and Lull saves the running program automatically.'
      ) : (
        <>
          Call <code>{runtimeForms[runtime].awaitsTask ? 'await ' : ''}task.checkpoint(state)</code>{' '}
          every few seconds, and the next donor finds that state in <code>task.restored</code>.
        </>
      )}
    </p>
  );
}
