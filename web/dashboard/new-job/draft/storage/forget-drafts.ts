import { deleteDraft, listDrafts } from './draft-database.ts';
import { dropEdits, leftEdits } from './unsaved-edits.ts';

/** Deletes the drafts of a network, with their files. */
export async function forgetDrafts(network: string): Promise<void> {
  for (const [key, { head }] of leftEdits()) if (head.network === network) dropEdits(key);
  for (const head of await listDrafts()) if (head.network === network) await deleteDraft(head);
}
