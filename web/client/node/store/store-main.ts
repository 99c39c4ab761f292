// The entry point of a store process: see store-process.ts.
import { once } from 'node:events';
import { replacedLinkMessage } from '../../../lib/identity/invite-link.ts';
import { badInput, LullError, messageOf } from '../../sdk/errors.ts';
import type { ServeTask, StoreEvent, StoreFailure, StoreTask } from './store-messages.ts';
import { StoreError } from './store-status.ts';

const send = (message: StoreEvent | StoreFailure) =>
  new Promise((resolve) => process.send!(message, resolve));

// A terminal or a service manager signals the whole process group, and the parent decides.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);
// The parent was killed, and its successor needs the folder.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.stderr.on('error', () => undefined);

const [received] = await once(process, 'message');
await run(received as StoreTask).catch((error: unknown) => send(failureOf(error)));
process.exit();

async function run(task: StoreTask): Promise<void> {
  switch (task.kind) {
    case 'serve':
      return serve(task);
    case 'copy':
      return (await import('./lmdb-database.ts').catch(explain)).copyDatabase(task.from, task.to);
    case 'probe': {
      const { lockFolder } = await import('../folder-lock.ts').catch(explain);
      const { unlock, holder } = lockFolder(task.folder);
      if (unlock !== undefined) return unlock();
      throw badInput(`A store (process ${holder}) is using ${task.folder}. Stop its site first.`);
    }
  }
}

async function serve({ folder, address, site, ...settings }: ServeTask): Promise<void> {
  // Through the relay alone, a store would use up the site's quota.
  await import('node-datachannel/polyfill').catch(explain);
  const { StoreNode } = await import('./store-node.ts').catch(explain);
  const store = new StoreNode(folder, (event) => void send(event));
  try {
    await send({ kind: 'opened' });
    const proxy = address.proxy === undefined ? undefined : new URL(address.proxy);
    const { name, identity } = await store.join({ address: { ...address, proxy }, site }, settings);
    void send({ kind: 'joined', name, identity });
    const ending = await Promise.race([once(process, 'message'), store.outdated]);
    if (ending === 'link-replaced') throw new LullError('refused', replacedLinkMessage);
  } finally {
    await store.close();
  }
}

function explain(error: Error): never {
  // The rest is advice for npm's users.
  const [reason] = error.message.split(/\n|\. /);
  throw new LullError(
    'refused',
    `A store needs the packages lmdb and node-datachannel, but one of them failed to load: ${reason}`,
  );
}

function failureOf(error: unknown): StoreFailure {
  if (error instanceof LullError)
    return { kind: 'refused', code: error.code, message: error.message };
  const state = error instanceof StoreError ? error.state : 'down';
  return { kind: 'failed', state, reason: messageOf(error) };
}
