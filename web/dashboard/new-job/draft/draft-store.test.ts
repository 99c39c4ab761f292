import { beforeEach, describe, expect, it } from 'vitest';
import { deferred } from '../../../client/sdk/lib/deferred.ts';
import { emptyDraft, type Draft } from './draft.ts';
import { draftStore } from './draft-store.ts';

const range = (text: string) => ({
  kind: 'range' as const,
  text: { ...emptyDraft.text, range: text },
});
const sample: Draft = {
  ...emptyDraft,
  name: 'Sample',
  code: { ...emptyDraft.code, js: 'export default (n) => n;' },
  ...range('0..9'),
};

/** A prefill that stays pending until the test resolves it. */
function onItsWay(draft: Draft) {
  const arrival = deferred<{ draft: Draft; from: string }>();
  const filled = draftStore.fill(() => arrival.promise);
  return {
    arrives: () => {
      arrival.resolve({ draft, from: 'Filled in.' });
      return filled;
    },
    fails: () => {
      arrival.reject(new Error('not reachable'));
      return filled;
    },
  };
}

describe('a slow prefill', () => {
  beforeEach(() => {
    draftStore.submitted(draftStore.current().draft);
  });

  it('fills the entire form if nothing was edited', async () => {
    await onItsWay(sample).arrives();
    expect(draftStore.current()).toMatchObject({
      draft: sample,
      before: emptyDraft,
      from: 'Filled in.',
    });
  });

  it('preserves edits made in the meantime, treating the input fields as a unit', async () => {
    const late = onItsWay(sample);
    const file = new File(['a\nb'], 'own.txt');
    draftStore.change({ name: 'My own' });
    draftStore.change({ kind: 'file', file });
    await late.arrives();
    const { draft, from } = draftStore.current();
    expect(draft).toEqual({ ...emptyDraft, name: 'My own', code: sample.code, kind: 'file', file });
    expect(from).toBe('Filled in. Your edits in the meantime were kept.');
    draftStore.undo();
    expect(draftStore.current().draft).toMatchObject({
      name: 'My own',
      code: emptyDraft.code,
      file,
    });
  });

  it('neither overwrites a later prefill nor reports an error', async () => {
    const [first, second, third] = [
      onItsWay(sample),
      onItsWay(sample),
      onItsWay({ ...sample, name: 'Chosen last' }),
    ];
    await third.arrives();
    expect(await first.arrives()).toBeNull();
    expect(await second.fails()).toBeNull();
    expect(draftStore.current().draft.name).toBe('Chosen last');
    await expect(onItsWay(sample).fails()).rejects.toThrow('not reachable');
  });

  it.each([
    ['an undo', () => draftStore.undo()],
    ['a draft of another tab', () => draftStore.restoreUnsubmitted()],
    ['submitting, or leaving the page', () => draftStore.cancelFill()],
  ])('is cancelled by %s', async (_, choose) => {
    draftStore.change({ name: 'Mine' });
    const late = onItsWay(sample);
    choose();
    expect(await late.arrives()).toBeNull();
    expect(draftStore.current().draft.name).toBe('Mine');
  });
});
