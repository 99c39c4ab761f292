#!/usr/bin/env node
// The entry point of npx lull, npm start, npm run share and npm run donors. Plain JavaScript, because a fresh
// clone has no dependencies yet.
import { existsSync } from 'node:fs';
import { checkNode } from './node-version.mjs';

const parent = process.ppid;
checkNode();
// An installed package is already built, and has no prepare.mjs.
const prepare = new URL('prepare.mjs', import.meta.url);
if (existsSync(prepare)) await (await import(prepare.href)).ensureReady();
// npm was terminated during the build: see npm-shell.ts.
const isServer = ['start', 'share'].includes(process.env['npm_lifecycle_event'] ?? '');
if (isServer && process.ppid !== parent) process.exit(143);
const args = process.argv.slice(2);
// `npm start -- operator` puts "start" first.
const isForServer =
  args[args[0] === 'start' ? 1 : 0] === 'operator' &&
  !args.some((arg) => arg === '--help' || arg === '-h');
const commandLine = args[0] === '--version' ? 'terminal/print-version' : 'terminal/main';
await import(
  new URL(`../../dist/${isForServer ? 'server/main' : commandLine}.js`, import.meta.url).href
);
