// One donor of the chaos test: a tab in its own browser that is used, hidden, closed and killed.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CDPSession, Page } from 'puppeteer-core';
import type { Random } from '../../web/kernel/platform.ts';
import { openHideableTab, type HideableTab } from '../harness/hideable-tab.ts';

/** Limits memory bombs to what the test machine can take. */
const extraArgs = ['--js-flags=--max-old-space-size=256'];
const pages = ['Donate', 'Jobs', 'Network', 'Data', 'Thanks', 'Settings'];
/** None of these activates the focused element. */
const keys = [
  'Tab',
  'ArrowDown',
  'ArrowUp',
  'PageDown',
  'Home',
  'End',
  'Escape',
  'a',
  'z',
  '5',
] as const;

export interface HeapMeasurement {
  readonly heapMiB: number;
  readonly nodes: number;
}

export class MischiefTab {
  private open: HideableTab | undefined;
  private devtools: CDPSession | undefined;
  private hidden = false;
  private identity: string | undefined;
  /** Crashes, uncaught errors and lost data, which must never happen, whatever is done to the tab. */
  readonly complaints: string[] = [];

  private constructor(
    readonly name: string,
    private readonly url: string,
    private readonly folder: string,
  ) {}

  static async start(name: string, url: string): Promise<MischiefTab> {
    const tab = new MischiefTab(name, url, await mkdtemp(join(tmpdir(), 'lull-mischief-')));
    await tab.reopen();
    return tab;
  }

  get alive(): boolean {
    return this.open !== undefined;
  }

  /** @throws {Error} if the tab was killed */
  get page(): Page {
    if (this.open === undefined) throw new Error(`${this.name} is not open`);
    return this.open.page;
  }

  async reopen(): Promise<void> {
    this.open = await openHideableTab(this.url, {
      folder: this.folder,
      extraArgs,
      onPage: (page) => {
        page.on('error', (error) => this.complaints.push(`${this.name} crashed: ${error.message}`));
        page.on('pageerror', (error) =>
          this.complaints.push(
            `${this.name}: ${error instanceof Error ? (error.stack ?? '') : String(error)}`,
          ),
        );
      },
    });
    this.hidden = false;
    this.devtools = await this.page.createCDPSession();
    const identity = await this.page.evaluate(() => globalThis.lull.self.identity);
    if (identity !== (this.identity ?? identity))
      this.complaints.push(`${this.name} lost its stored data when it was killed`);
    this.identity = identity;
    await this.donate();
  }

  /** Donors on one machine see each other as foreign load, so they ignore it. */
  async donate(): Promise<void> {
    await this.page.evaluate(() =>
      globalThis.lull.donate(true, { cores: 1, idleAfterSeconds: 0.3, whenBusy: 'ignore' }),
    );
  }

  async kill(): Promise<void> {
    const { open } = this;
    this.open = undefined;
    await open?.kill();
  }

  async reload(): Promise<void> {
    await this.page.reload();
    await this.page.evaluate(() => globalThis.lull.ready);
    await this.donate();
  }

  async close(): Promise<void> {
    await this.open?.close();
    this.open = undefined;
    await rm(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }

  /** A hidden tab cannot receive input. */
  async show(): Promise<void> {
    if (this.hidden) await this.open?.show();
    this.hidden = false;
  }

  async hide(): Promise<void> {
    await this.open?.hide();
    this.hidden = true;
  }

  /** Random keys, mouse movements and clicks, but never on a control that would cancel a job. */
  async touch(random: Random): Promise<void> {
    await this.show();
    const { page } = this;
    const [x, y] = [random.fraction() * 1_360, random.fraction() * 860];
    await page.mouse.move(x, y, { steps: 3 });
    await page.keyboard.press(keys[Math.floor(random.fraction() * keys.length)]!);
    await page.mouse.wheel({ deltaY: (random.fraction() - 0.5) * 1_000 });
    const harmless = await page.evaluate(
      (left, top) =>
        document
          .elementFromPoint(left, top)
          ?.closest('a, button, input, select, textarea, label, summary, [role]') === null,
      x,
      y,
    );
    if (harmless) await page.mouse.click(x, y);
  }

  async visit(random: Random): Promise<void> {
    await this.show();
    await this.press(`nav ::-p-text(${pages[Math.floor(random.fraction() * pages.length)]!})`);
  }

  /** Clicks whichever of the two buttons the Donate page shows. */
  async startOrStop(): Promise<void> {
    await this.show();
    await this.press('nav ::-p-text(Donate)');
    await this.press(
      '::-p-aria([name="Stop donating"][role="button"]), ::-p-aria([name="Start donating"][role="button"])',
    );
  }

  private async press(selector: string): Promise<void> {
    const found = await this.page.waitForSelector(selector, { visible: true, timeout: 20_000 });
    await found!.click();
    await found!.dispose();
  }

  /** The page's live heap, after a garbage collection. */
  async heap(): Promise<HeapMeasurement> {
    const devtools = this.devtools!;
    for (let i = 0; i < 2; i++) await devtools.send('HeapProfiler.collectGarbage');
    const { usedSize } = await devtools.send('Runtime.getHeapUsage');
    const { nodes } = await devtools.send('Memory.getDOMCounters');
    return { heapMiB: usedSize / 2 ** 20, nodes };
  }
}
