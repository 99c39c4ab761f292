// A page of this machine's own in headless Chromium, connected to the site by /sdk.js as any page of another origin is.
import type { Page } from 'playwright-core';
import { pageScript } from 'virtual:page-script';
import { otherSite, type Answering, type OtherSite } from './other-site.ts';
import type { Profile } from './profile.ts';
import type { PageCalls } from './in-page.ts';
import type { Answer, PageCall } from './page-calls.ts';
import { SiteError } from './site-error.ts';

/** What the page runs, and what it may load or send besides. */
export interface PageScript {
  readonly script: string;
  readonly answering?: Answering;
}

export class Connection<Calls extends Record<keyof Calls, PageCall> = PageCalls> {
  /** Nothing can be called any more. */
  isGone = false;

  private constructor(
    private readonly site: OtherSite,
    private readonly profile: Profile,
    private readonly page: Page,
  ) {}

  /** @throws SiteError 'unreachable' without a browser, or where the site does not answer */
  static open(url: string, identity: string): Promise<Connection> {
    return Connection.through<PageCalls>({ script: pageScript }, url, identity);
  }

  /** The same with another page's script. */
  static async through<Calls extends Record<keyof Calls, PageCall>>(
    { script, answering }: PageScript,
    url: string,
    identity: string,
  ): Promise<Connection<Calls>> {
    const site = await otherSite(
      {
        '/': '<!doctype html><meta charset="utf-8"><title>lull</title><input type="file" multiple><script type="module" src="/terminal.js"></script>',
        '/terminal.js': script,
      },
      answering,
    );
    let profile: Profile | undefined;
    try {
      // Only now: the browser's driver takes longer to load than all the rest.
      const { Profile, storageForEmbedded } = await import('./profile.ts');
      // Calling off is ours to do: the browser must live until the job knows.
      profile = await Profile.open({ extraArgs: storageForEmbedded, leavesSignals: true });
      const page = await profile.context.newPage();
      await page.goto(`${site.origin}/`);
      const connection = new Connection<Calls>(site, profile, page);
      await connection.#ask('connect', [url, identity]);
      return connection;
    } catch (error) {
      await profile?.close();
      await site.close();
      if (error instanceof SiteError) throw error;
      throw new SiteError(
        'unreachable',
        `No browser could be started: ${error instanceof Error ? error.message.split('\n')[0] : String(error)}`,
      );
    }
  }

  /** The page reads them where they are. @throws SiteError */
  async give(files: readonly string[]): Promise<void> {
    await this.page.locator('input').setInputFiles([...files]);
    await this.#ask('takeFiles', []);
  }

  /** @throws SiteError */
  call<Name extends keyof Calls & string>(name: Name, ...args: Parameters<Calls[Name]>): Promise<Awaited<ReturnType<Calls[Name]>>> {
    return this.#ask(name, args) as Promise<Awaited<ReturnType<Calls[Name]>>>;
  }

  async #ask(name: string, args: readonly unknown[]): Promise<unknown> {
    const answer = (await this.page
      .evaluate(
        ([call, given]) =>
          (globalThis as unknown as { lullTerminal: (call: string, given: readonly unknown[]) => Promise<unknown> }).lullTerminal(
            call,
            given,
          ),
        [name, args] as const,
      )
      .catch(() => {
        this.isGone = true;
        return { ok: false, code: 'unreachable', message: 'The browser is gone.' };
      })) as Answer<unknown>;
    if (answer.ok) return answer.value;
    throw new SiteError(answer.code, answer.message);
  }

  async close(): Promise<void> {
    await this.profile.close();
    await this.site.close();
  }
}
