import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { storageContract } from '../../../kernel/testing/storage-contract.ts';
import { vitestSuite } from '../../../kernel/testing/vitest-suite.ts';
import { openLmdbStorage } from './lmdb-storage.ts';

storageContract(vitestSuite(), async () => {
  const folder = await mkdtemp(join(tmpdir(), 'lull-store-'));
  let storage = openLmdbStorage(folder);
  return {
    storage,
    reopen: async () => (storage = openLmdbStorage(folder)),
    async dispose() {
      storage.close();
      await rm(folder, { recursive: true });
    },
  };
});
