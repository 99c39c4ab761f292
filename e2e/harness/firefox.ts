// Stock Firefox, driven by WebDriver BiDi. Playwright would need its own patched build.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import {
  launch,
  type Browser,
  type ElementHandle,
  type LaunchOptions,
  type Page,
} from 'puppeteer-core';
import { ensureFirefox } from '../../web/client/node/chromium/browser.mjs';
import type { Controls } from './form-and-results.ts';

export interface Firefox {
  readonly browser: Browser;
  close(): Promise<void>;
}

export interface FirefoxOptions {
  /** A command prefix that enters another network namespace. */
  readonly into?: readonly string[];
  readonly preferences?: Readonly<Record<string, unknown>>;
}

export async function startFirefox({ into, preferences }: FirefoxOptions = {}): Promise<Firefox> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-firefox-'));
  const browser = await launch({
    browser: 'firefox',
    executablePath: ensureFirefox(),
    headless: true,
    userDataDir: folder,
    protocolTimeout: 60_000,
    extraPrefsFirefox: { ...preferences },
    ...(into && (await inNamespace(into, folder))),
  });
  return {
    browser,
    close: async () => {
      await browser.close();
      await rm(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

export function controlsOf(page: Page): Controls {
  const find = async (path: string) =>
    (await page.waitForSelector(`xpath/${path}`)) as ElementHandle<HTMLInputElement>;
  return {
    pointAndClick: async (path) => (await find(path)).click(),
    type: (text) => page.keyboard.type(text),
    shortcut: async (key) => {
      await page.keyboard.down('Control');
      await page.keyboard.press(key);
      await page.keyboard.up('Control');
    },
    chooseFile: async (path, file) => (await find(path)).uploadFile(file),
    reload: async () => void (await page.reload()),
    evaluate: (run) => page.evaluate(run) as Promise<never>,
  };
}

/** The driver dials Firefox on loopback, so that port is forwarded into the namespace. */
async function inNamespace(into: readonly string[], folder: string): Promise<LaunchOptions> {
  const forwarder = createServer((socket) => {
    forwarder.close();
    const script = `process.stdin.pipe(net.connect(${port}, '127.0.0.1')).on('close', () => process.exit()).pipe(process.stdout)`;
    const inside = spawn(into[0]!, [...into.slice(1), process.execPath, '-e', script]);
    pipeline(socket, inside.stdin, () => undefined);
    pipeline(inside.stdout, socket, () => undefined);
  });
  await once(forwarder.listen(0, '127.0.0.1').unref(), 'listening');
  const { port } = forwarder.address() as AddressInfo;
  const executablePath = join(folder, 'browser');
  const launcher = `#!/bin/sh\nexec ${into.join(' ')} '${ensureFirefox()}' "$@"\n`;
  await writeFile(executablePath, launcher, { mode: 0o700 });
  return { executablePath, debuggingPort: port };
}
