// The entry point of a worker thread, for work that would block the kernel for seconds. No
// untrusted code runs here.
import { parentPort } from 'node:worker_threads';
import { expose } from 'comlink';
import nodeEndpoint from 'comlink/dist/esm/node-adapter.mjs';
import { packTable } from '../../../../worker/codec/pack-table-pages.ts';
import { tryRewrite } from '../../../../worker/rewriter/try-rewrite.ts';

const tasks = { packTable, tryRewrite };

export type ThreadTasks = typeof tasks;
expose(tasks, nodeEndpoint(parentPort!));
