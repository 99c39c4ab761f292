// The profile's drafts in IndexedDB. Every function rejects if the browser refuses or is full.
import { openDB, type DBSchema, type IDBPDatabase, type IDBPTransaction } from 'idb';
import type { PackedDraft } from './packed-draft.ts';

/** What the list of drafts needs. */
export interface DraftHead {
  readonly id: string;
  /** Each write has a new one, by which a tab notices another tab's write. */
  readonly revision: string;
  /** The id of the network in which the draft was last edited. */
  readonly network: string;
  readonly name: string;
  readonly createdAt: number;
  readonly editedAt: number;
  /** False for a blank form or an untouched sample, which is stored only to survive a reload. */
  readonly hasWork: boolean;
}

/**
 * Files are stored as bytes, because a stored `File` may only refer to a file on disk, and because
 * WebKit's private windows store no `Blob`.
 */
export interface FileChunk {
  readonly file: string;
  readonly offset: number;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

interface Schema extends DBSchema {
  heads: { key: string; value: DraftHead };
  drafts: { key: string; value: PackedDraft };
  /** The key is the draft's id, the file's id and the offset. */
  chunks: { key: string; value: FileChunk };
}
const tables = ['heads', 'drafts', 'chunks'] as const;

export const chunkBytesMax = 256 * 1024;
const chunksPerRead = 64;

let connection: Promise<IDBPDatabase<Schema>> | undefined;

async function database(): Promise<IDBPDatabase<Schema>> {
  const disconnect = () => void (connection = undefined);
  const opening = (connection ??= openDB<Schema>('lull-drafts', 1, {
    upgrade: (created) => tables.forEach((table) => created.createObjectStore(table)),
    blocking: () => void opening.then((open) => open.close()).then(disconnect),
    terminated: disconnect,
  }));
  opening.catch(disconnect);
  return opening;
}

type Transaction = IDBPTransaction<Schema, typeof tables, 'readwrite'>;

/** Resolves once the transaction has committed. */
async function transact<T>(work: (transaction: Transaction) => Promise<T>): Promise<T> {
  const transaction = (await database()).transaction(tables, 'readwrite');
  const [result] = await Promise.all([work(transaction), transaction.done]);
  return result;
}

const keyOf = (id: string, { file, offset }: FileChunk) =>
  `${id} ${file} ${String(offset).padStart(12, '0')}`;
const chunksOf = (id: string, after = `${id} `) => IDBKeyRange.bound(after, `${id}!`, true);

export const listDrafts = async (): Promise<DraftHead[]> => (await database()).getAll('heads');

export async function readDraft(id: string) {
  const transaction = (await database()).transaction(['heads', 'drafts']);
  const [head, packed] = await Promise.all([
    transaction.objectStore('heads').get(id),
    transaction.objectStore('drafts').get(id),
    transaction.done,
  ]);
  return head && packed && { head, packed };
}

/** The contents of the draft's files by their ids. A file whose copy was interrupted is short. */
export async function readFiles(id: string): Promise<Map<string, Blob>> {
  const parts = new Map<string, Blob[]>();
  for (let after: string | undefined; ;) {
    const chunks = await (await database()).getAll('chunks', chunksOf(id, after), chunksPerRead);
    if (chunks.length === 0) break;
    for (const { file, bytes } of chunks)
      parts.set(file, [...(parts.get(file) ?? []), new Blob([bytes])]);
    after = keyOf(id, chunks.at(-1)!);
  }
  return new Map([...parts].map(([file, blobs]) => [file, new Blob(blobs)]));
}

/**
 * Writes only if the stored draft still has the revision `over`, which is undefined for a new one.
 * Deletes the contents of `droppedFiles`.
 */
export const writeDraft = (
  head: DraftHead,
  packed: PackedDraft,
  over: string | undefined,
  droppedFiles: readonly string[],
): Promise<'written' | 'changed' | 'deleted'> =>
  transact(async (transaction) => {
    const stored = await transaction.objectStore('heads').get(head.id);
    if (stored?.revision !== over) return stored === undefined ? 'deleted' : 'changed';
    await Promise.all([
      transaction.objectStore('heads').put(head, head.id),
      transaction.objectStore('drafts').put(packed, head.id),
      ...droppedFiles.map((file) =>
        transaction.objectStore('chunks').delete(chunksOf(`${head.id} ${file}`)),
      ),
    ]);
    return 'written';
  });

/** Writes nothing if the draft has been deleted. */
export const writeChunks = (id: string, chunks: readonly FileChunk[]): Promise<void> =>
  transact(async (transaction) => {
    if ((await transaction.objectStore('heads').getKey(id)) === undefined) return;
    const store = transaction.objectStore('chunks');
    await Promise.all(chunks.map((chunk) => store.put(chunk, keyOf(id, chunk))));
  });

/** Deletes the draft unless it has been written since that revision. */
export const deleteDraft = ({ id, revision }: Pick<DraftHead, 'id' | 'revision'>): Promise<void> =>
  transact(async (transaction) => {
    if ((await transaction.objectStore('heads').get(id))?.revision !== revision) return;
    await Promise.all([
      transaction.objectStore('heads').delete(id),
      transaction.objectStore('drafts').delete(id),
      transaction.objectStore('chunks').delete(chunksOf(id)),
    ]);
  });
