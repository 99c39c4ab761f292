// `npm run dev`: serves the pages from source with hot reload, and proxies everything else to a
// built server. Arguments go to Vite.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { ensureReady } from '../../terminal/prepare.mjs';

const root = fileURLToPath(new URL('../../..', import.meta.url));

await ensureReady();
const server = spawn(process.execPath, ['dist/server/main.js'], {
  cwd: root,
  env: { ...process.env, HOST: '127.0.0.1', PORT: '0' },
  stdio: ['ignore', 'pipe', 'inherit'],
});
server.on('exit', (code) => process.exit(code ?? 1));
const [line] = await once(createInterface(server.stdout), 'line');
const vite = spawn(process.execPath, ['node_modules/vite/bin/vite.js', ...process.argv.slice(2)], {
  cwd: root,
  env: { ...process.env, LULL_DEV_SERVER: /http\S+/.exec(line)?.[0] },
  stdio: 'inherit',
});
vite.on('exit', (code) => process.exit(code ?? 1));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(0));
process.on('exit', () => [server, vite].forEach((child) => child.kill()));
