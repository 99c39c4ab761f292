#!/usr/bin/env node
// npx lull, npm start and npm run donors. Plain Node, because a fresh clone has nothing else yet.
import { existsSync } from 'node:fs';
import { checkNode } from './node-version.mjs';

checkNode();
// Installed as a package there is only what was built.
const prepare = new URL('prepare.mjs', import.meta.url);
if (existsSync(prepare)) await (await import(prepare.href)).ensureReady();
const args = process.argv.slice(2);
// `npm start -- operator` puts "start" first.
const isForServer = args[args[0] === 'start' ? 1 : 0] === 'operator' && !args.some((arg) => arg === '--help' || arg === '-h');
await import(new URL(`../../dist/${isForServer ? 'server' : 'terminal'}/main.js`, import.meta.url).href);
