// Starts kernels in virtual time on what a dump's browser and store node had stored.
import { createHmac, createPrivateKey, createPublicKey, sign, verify } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openLmdbStorage } from '../../web/client/node/store/lmdb-storage.ts';
import { evaluatingSandbox } from '../../web/client/sdk/testing/evaluating-sandbox.ts';
import { TestNetwork, type Tab } from '../../web/client/sdk/testing/test-network.ts';
import { publicNetwork } from '../../web/lib/identity/network-key-derivation.ts';
import { identityId, storeId, type StoreId } from '../../web/lib/ids.ts';
import { unwrap } from '../../web/lib/outcome.ts';
import { memoryStorage } from '../../web/platform/memory-storage.ts';
import { tables, type Signer, type WriteOp } from '../../web/platform/ports.ts';
import { seededRandom } from '../../web/kernel/testing/seeded-random.ts';
import type { StartOptions } from '../../web/kernel/testing/test-group.ts';
import type { Dump } from './dumps.ts';
import { openedAt } from './shifted-clock.ts';

/** RFC 8410: what comes before the 32 bytes of an Ed25519 key. */
const pkcs8Head = '302e020100300506032b657004220420';
const spkiHead = '302a300506032b6570032100';

/** Dumps have real signatures, and WebCrypto would check them in real time. */
function synchronousSigner(seed: string): Signer {
  const der = (hex: string) => ({ key: Buffer.from(hex, 'hex'), format: 'der' }) as const;
  const key = createPrivateKey({ ...der(pkcs8Head + seed), type: 'pkcs8' });
  const spki = createPublicKey(key).export({ format: 'der', type: 'spki' }).toString('hex');
  return {
    identity: identityId(spki.slice(spkiHead.length)),
    sign: async (bytes) => new Uint8Array(sign(null, bytes, key)),
    keyedHash: async (bytes) => new Uint8Array(createHmac('sha256', seed).update(bytes).digest()),
    verify: async (by, bytes, signature) =>
      verify(null, bytes, { ...der(spkiHead + by), type: 'spki' }, signature),
  };
}

export class DumpNetwork {
  private constructor(readonly net: TestNetwork) {}

  /** On the morning after the dumps were recorded. */
  static async open(): Promise<DumpNetwork> {
    const net = await TestNetwork.open('formats', { groups: 0 });
    net.clock.skip(openedAt - net.clock.wall());
    return new DumpNetwork(net);
  }

  newBrowser(): Promise<Tab> {
    return this.#start('new browser', '11'.repeat(32), {});
  }

  async restoreBrowser({ browser, identity }: Dump): Promise<Tab> {
    const tablesOf = (database: string) =>
      browser.databases.find(({ name }) => name === database)!.tables;
    const seed = new Map(tablesOf('lull-identity')['seeds']).get(identity) as Uint8Array;
    const stored = tablesOf('lull');
    const store = storeId(new Map(stored['meta']).get('store') as string);
    const rows = tables.flatMap((table) =>
      stored[table]!.map(([key, value]) => ({ table, key, value })),
    );
    return this.#start('browser', Buffer.from(seed).toString('hex'), await holding(store, rows));
  }

  /** Copies the database into memory, because LMDB commits in real time. */
  async restoreStoreNode(files: NonNullable<Dump['storeNode']>): Promise<Tab> {
    const folder = await mkdtemp(join(tmpdir(), 'lull-format-'));
    for (const [name, bytes] of Object.entries(files)) await writeFile(join(folder, name), bytes);
    const database = openLmdbStorage(folder);
    try {
      const rows: WriteOp[] = [];
      for (const table of tables)
        for (const [key, value] of unwrap(await database.entries(table, '')))
          rows.push({ table, key, value });
      const seed = unwrap(await database.get('meta', 'store node/identity')) as string;
      const options = await holding(database.store, rows);
      return await this.#start('store node', seed, { ...options, profileRole: 'store' });
    } finally {
      database.close();
      await rm(folder, { recursive: true });
    }
  }

  #start(name: string, seed: string, options: StartOptions): Promise<Tab> {
    return this.net.join(name, false, {
      network: { network: publicNetwork },
      signer: synchronousSigner(seed),
      sandbox: evaluatingSandbox(this.net.clock),
      ...options,
    });
  }
}

async function holding(store: StoreId, rows: readonly WriteOp[]): Promise<StartOptions> {
  const storage = { ...memoryStorage(seededRandom(store), { durable: true }), store };
  unwrap(await storage.write(rows));
  return { storage: () => storage };
}
