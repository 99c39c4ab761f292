// Observes the messages between a page and its sandboxes, for events that the SDK does not report.
import type { Page } from 'playwright';
import type { FrameToHost, HostToFrame } from '../../web/protocol/sandbox/frame-messages.ts';

declare global {
  /**
   * How many sandboxes were rewound, when one last received a stop or run message, and its code's
   * last log line with its time.
   */
  // oxlint-disable-next-line no-var -- a global can only be declared so
  var sandboxes: {
    rewinds: number;
    stopAt: number;
    runAt: number;
    loggedAt: number;
    logged: string;
  };
}

export const watchSandboxes = (page: Page): Promise<void> =>
  page.evaluate(() => {
    const seen = (globalThis.sandboxes = {
      rewinds: 0,
      stopAt: 0,
      runAt: 0,
      loggedAt: 0,
      logged: '',
    });
    const opened = new WeakSet<MessagePort>();
    const { postMessage } = MessagePort.prototype;
    MessagePort.prototype.postMessage = function (message: HostToFrame | null, ...rest: unknown[]) {
      if (message?.t === 'open' && opened.has(this)) seen.rewinds++;
      if (message?.t === 'open') opened.add(this);
      if (message?.t === 'save' && message.stay) seen.stopAt = Date.now();
      if (message?.t === 'run') {
        seen.runAt = Date.now();
        this.addEventListener('message', ({ data }: MessageEvent<FrameToHost>) => {
          if (data.t === 'event' && data.event.type === 'log')
            Object.assign(seen, { loggedAt: Date.now(), logged: data.event.lines.at(-1)?.text });
        });
      }
      Reflect.apply(postMessage, this, [message, ...rest]);
    };
  });

/** Waits until the code in a watched page has logged this line, later than `after`. */
export async function waitForSandboxLog(page: Page, line: string, after = 0): Promise<void> {
  const has = ([text, at]: readonly [string, number]) =>
    globalThis.sandboxes.logged === text && globalThis.sandboxes.loggedAt > at;
  await page.waitForFunction(has, [line, after] as const, { polling: 100, timeout: 300_000 });
}
