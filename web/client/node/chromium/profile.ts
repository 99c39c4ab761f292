// A browser profile for one donor or submitter: either a dedicated Chromium, whose process can be
// killed to simulate a crash, or a context in a Chromium shared by this process's profiles.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, BrowserContext, BrowserType, Page } from 'playwright-core';
import { participantMark } from '../../../lib/identity/participant-mark.ts';
import { ensureBrowser } from './browser.mjs';
import { launchSandboxed } from './launch-sandboxed.ts';
import { isSnap, snapDataFolder } from './snap.mjs';
import type { Limits, Lull } from '../../api/types.ts';

declare global {
  // oxlint-disable-next-line no-var -- a global can only be declared so
  var lull: Lull;
}

// An import takes twice as long, because Node first scans the whole package for its exports.
const { chromium } = createRequire(import.meta.url)('playwright-core') as { chromium: BrowserType };

export const chromiumArgs = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
  '--no-first-run',
];

/**
 * Chromium preloads these pages for each window's address bar. They make up a third of a window's
 * cost.
 */
const addressBarFeatures = ['WebUIOmniboxPopup', 'WebUIOmniboxAimPopup', 'WebUIOmniboxFullPopup'];

/**
 * Features that Playwright disables and that matter here. Repeated, because only the last
 * --disable-features switch counts.
 */
const playwrightDisabledFeatures = [
  'AimEnabled',
  'AvoidCorsURLLoaderRestartOnRedirect',
  'AvoidUnnecessaryBeforeUnloadCheckSync',
  'DestroyProfileOnBrowserClose',
  'HttpsFirstBalancedModeAutoEnable',
  'HttpsUpgrades',
  'LensOverlay',
  'MediaRouter',
  'NetworkTimeServiceQuerying',
  'OptimizationHints',
  'PaintHolding',
  'PreconnectToSearch',
  'ThirdPartyStoragePartitioning',
];
const disableFeatures = (features: readonly string[]) => `--disable-features=${features.join(',')}`;
const playwrightArgs = [
  ...chromiumArgs,
  disableFeatures([...addressBarFeatures, ...playwrightDisabledFeatures]),
];

/**
 * Playwright disables the storage partitioning that users' browsers have, and Chromium then gives
 * embedded pages no storage at all. This switch overrides Playwright's, because only the last one
 * counts.
 */
export const embeddedStorageArgs = [disableFeatures(addressBarFeatures)];

/**
 * 'own': a dedicated process that can be killed, with a folder that survives a restart. 'shared':
 * separate storage, locks and channels in a shared Chromium, which saves a launch; `kill` crashes
 * only its tabs, and its storage is in memory.
 */
export type BrowserKind = 'own' | 'shared';

export interface ProfileOptions {
  /** Default: 'own'. */
  readonly browser?: BrowserKind;
  /** The path of the shared browser, if this profile is its first. Default: the usual Chromium. */
  readonly sharedExecutable?: string | undefined;
  /** A persistent profile folder, instead of a temporary one. Only for 'own'. */
  readonly folder?: string | undefined;
  readonly colorScheme?: 'light' | 'dark';
  readonly viewport?: { readonly width: number; readonly height: number };
  readonly extraArgs?: readonly string[];
  /** Simulates the setting "Block all cookies". Only for 'own'. */
  readonly forbidsSiteData?: boolean;
  /** Pins the browser to this processor, counted from 0. Only for 'own', on Linux. */
  readonly processor?: number;
  /** A command prefix that launches the browser, such as `ip netns exec home`. Only for 'own'. */
  readonly into?: string;
  /**
   * The caller handles SIGINT, SIGTERM and SIGHUP. Otherwise they end both the browser and this
   * process.
   */
  readonly leavesSignals?: boolean;
  /** Such a browser does not start without Chromium's sandbox. Only for 'own'. */
  readonly runsOthersCode?: boolean;
  /** Its tabs use only the relay until they donate or submit, as those of a person's browser do. */
  readonly isVisitor?: boolean;
}

export class Profile {
  private constructor(
    /** Undefined in a shared browser. */
    private readonly folder: string | undefined,
    private readonly options: ProfileOptions,
    public context: BrowserContext,
  ) {}

  static async open(options: ProfileOptions = {}): Promise<Profile> {
    if (options.browser === 'shared') {
      if (
        options.extraArgs !== undefined ||
        options.processor !== undefined ||
        options.forbidsSiteData !== undefined
      )
        throw new Error(
          'extraArgs, processor and forbidsSiteData cannot be used with a shared browser.',
        );
      const browser = await sharedBrowser(options.sharedExecutable);
      const context = await browser.newContext(contextOptions(options));
      return new Profile(undefined, options, await marked(context, options));
    }
    const folder = options.folder ?? (await temporaryFolder());
    if (options.forbidsSiteData === true) {
      await mkdir(join(folder, 'Default'));
      await writeFile(
        join(folder, 'Default/Preferences'),
        '{"profile":{"default_content_setting_values":{"cookies":2}}}',
      );
    }
    return new Profile(folder, options, await launch(folder, options));
  }

  /** Opens `url` in a tab and waits for its kernel to start. */
  async tab(url: string): Promise<Page> {
    const page =
      this.context.pages().find((open) => open.url() === 'about:blank') ??
      (await this.context.newPage());
    page.on('pageerror', (error) => console.error(`page error: ${error.message}`));
    page.on('console', (message) => {
      // Tests kill servers on purpose, so refused connections are not worth logging.
      const wanted =
        process.env['VERBOSE'] !== undefined ||
        (message.type() === 'error' && !message.text().includes('ERR_CONNECTION_REFUSED'));
      if (wanted) console.error(`[tab] ${message.text()}`);
    });
    await page.goto(url);
    await page.evaluate(() => globalThis.lull.ready);
    return page;
  }

  /**
   * Kills the browser process, as a crash or a power cut would. In a shared browser, crashes this
   * profile's tabs.
   */
  async kill(): Promise<void> {
    if (this.folder === undefined) {
      await Promise.all(this.context.pages().map((page) => crash(page)));
      return;
    }
    const pid = await this.processId();
    const closed = new Promise<void>((resolve) => this.context.once('close', () => resolve()));
    process.kill(pid, 'SIGKILL');
    await closed;
  }

  async processId(): Promise<number> {
    if (this.folder === undefined)
      throw new Error('A profile in a shared browser has no process of its own.');
    const session = await this.context.browser()!.newBrowserCDPSession();
    const { processInfo } = await session.send('SystemInfo.getProcessInfo');
    return processInfo.find((info) => info.type === 'browser')!.id;
  }

  /** Reopens the profile without tabs. A dedicated browser gets a new process. */
  async reopen(): Promise<void> {
    if (this.folder === undefined) {
      await Promise.all(this.context.pages().map((page) => page.close()));
      return;
    }
    await this.context.close().catch(() => undefined);
    this.context = await launch(this.folder, this.options);
  }

  async close(): Promise<void> {
    await this.context.close().catch(() => undefined);
    if (this.folder !== undefined && this.options.folder === undefined)
      await rm(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** In a snap's private /tmp, this process could not delete the profile and its identity. */
async function temporaryFolder(): Promise<string> {
  const parent = isSnap(ensureBrowser()) ? snapDataFolder(homedir()) : tmpdir();
  await mkdir(parent, { recursive: true });
  return mkdtemp(join(parent, 'lull-profile-'));
}

async function crash(page: Page): Promise<void> {
  const crashed = new Promise<void>((resolve) => page.once('crash', () => resolve()));
  const devtools = await page.context().newCDPSession(page);
  // There is no response: the process is gone.
  void devtools.send('Page.crash').catch(() => undefined);
  await crashed;
}

const contextOptions = ({ viewport, colorScheme }: ProfileOptions) => ({
  viewport: viewport ?? { width: 1360, height: 860 },
  colorScheme: colorScheme ?? ('light' as const),
  acceptDownloads: true,
});

/** Writes a script that launches the browser with the command prefix `into`. */
async function writeLauncherScript(into: string, folder: string): Promise<string> {
  const path = join(folder, 'browser');
  await writeFile(path, `#!/bin/sh\nexec ${into} '${ensureBrowser()}' "$@"\n`, { mode: 0o700 });
  return path;
}

async function launch(folder: string, options: ProfileOptions): Promise<BrowserContext> {
  // Child processes inherit the CPU affinity.
  const into =
    options.into ??
    (options.processor === undefined ? undefined : `taskset --cpu-list ${options.processor}`);
  const executablePath =
    into === undefined ? ensureBrowser() : await writeLauncherScript(into, folder);
  const context = await launchSandboxed(
    (chromiumSandbox) =>
      chromium.launchPersistentContext(folder, {
        executablePath,
        chromiumSandbox,
        headless: true,
        args: [...playwrightArgs, ...(options.extraArgs ?? [])],
        ...contextOptions(options),
        ...(options.leavesSignals === true && {
          handleSIGINT: false,
          handleSIGTERM: false,
          handleSIGHUP: false,
        }),
      }),
    options.runsOthersCode ?? false,
  );
  return marked(context, options);
}

/** Whoever starts a donor or a client has chosen to take part. */
async function marked(context: BrowserContext, options: ProfileOptions): Promise<BrowserContext> {
  if (options.isVisitor !== true)
    await context.addInitScript(`globalThis['${participantMark}'] = true;`);
  return context;
}

let shared: Promise<Browser> | undefined;

/** Launched on first use. It exits with this process. */
async function sharedBrowser(executablePath = ensureBrowser()): Promise<Browser> {
  shared ??= launchSandboxed(
    (chromiumSandbox) =>
      chromium.launch({
        executablePath,
        chromiumSandbox,
        headless: true,
        args: playwrightArgs,
      }),
    false,
  );
  const browser = await shared;
  if (browser.isConnected()) return browser;
  shared = undefined;
  return sharedBrowser(executablePath);
}

/**
 * Starts donating. Donors on one machine would see each other as foreign load, so they ignore load.
 */
export async function donate(page: Page, limits: Partial<Limits> = {}): Promise<void> {
  await page.evaluate((wanted) => globalThis.lull.donate(true, wanted), {
    cores: 1,
    idleAfterSeconds: 0,
    whenBusy: 'ignore' as const,
    ...limits,
  });
}

/** Waits until `page` sees `count` members, including itself. */
export async function waitForMembers(page: Page, count: number, timeout = 60_000): Promise<void> {
  await page.waitForFunction((wanted) => globalThis.lull.peers().length >= wanted, count, {
    timeout,
    polling: 100,
  });
}
