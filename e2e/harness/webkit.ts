// A tab in WebKitGTK, driven by WebDriver on a virtual display. Debian's build has no WebRTC, so the
// tab uses the site's relay.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect } from '@playwright/test';
import type { Controls } from './form-and-results.ts';
import { WorkerThreads } from './webkit-threads.ts';

export interface WebKitTab extends Controls {
  evaluate<Argument, Value>(
    run: (argument: Argument) => Value | Promise<Value>,
    argument?: Argument,
  ): Promise<Value>;
  text(): Promise<string>;
  /** Waits for the button or checkbox with this label. */
  click(label: string): Promise<void>;
  readonly threads: WorkerThreads;
  close(): Promise<void>;
}

/** WebDriver's codes for keys that have no character. */
const [enterKey, controlKey] = ['\uE006', '\uE009'];
const keyStroke = (value: string) => ['keyDown', 'keyUp'].map((type) => ({ type, value }));

/** The driver cannot bind port 0 and report the result. */
async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

export async function openInWebKit(url: string, env: NodeJS.ProcessEnv = {}): Promise<WebKitTab> {
  const port = await freePort();
  const driver = spawn('xvfb-run', ['--auto-servernum', 'WebKitWebDriver', `--port=${port}`], {
    env: { ...process.env, LANG: 'en_US.UTF-8', LANGUAGE: 'en_US', ...env },
    stdio: 'ignore',
    detached: true,
  });
  await once(driver, 'spawn');
  const command = async <Value>(path: string, body?: object): Promise<Value> => {
    const request = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${port}${path}`, request);
    const { value } = (await response.json()) as { value: Value };
    if (!response.ok) throw new Error(`WebKit: ${JSON.stringify(value)}`);
    return value;
  };
  const close = async () => {
    const exited = once(driver, 'exit');
    process.kill(-driver.pid!);
    await exited;
  };
  try {
    await expect(() => command('/status')).toPass({ timeout: 60_000 });
    const { sessionId } = await command<{ sessionId: string }>('/session', {
      capabilities: { alwaysMatch: { timeouts: { script: 240_000 } } },
    });
    const evaluate: WebKitTab['evaluate'] = (run, argument) =>
      command(`/session/${sessionId}/execute/sync`, {
        script: `return (${run.toString()})(arguments[0])`,
        args: [argument ?? null],
      });
    const press = (label: string) => {
      const controls = document.querySelectorAll<HTMLElement>('button:enabled, label');
      [...controls].find(({ textContent }) => textContent.trim() === label)!.click();
    };
    const session = `/session/${sessionId}`;
    const find = async (value: string) => {
      const found = await command<object>(`${session}/element`, { using: 'xpath', value });
      return `${session}/element/${Object.values(found)[0]}`;
    };
    const sendKeys = (actions: readonly object[]) =>
      command<void>(`${session}/actions`, { actions: [{ type: 'key', id: 'keyboard', actions }] });
    await command(`${session}/url`, { url });
    return {
      pointAndClick: async (path) => command(`${await find(path)}/click`, {}),
      type: (text) => sendKeys(text.replaceAll('\n', enterKey).split('').flatMap(keyStroke)),
      shortcut: (key) => sendKeys(keyStroke(controlKey).toSpliced(1, 0, ...keyStroke(key))),
      chooseFile: async (path, text) => command(`${await find(path)}/value`, { text }),
      reload: () => command(`${session}/refresh`, {}),
      evaluate,
      text: () => evaluate(() => document.body.textContent),
      click: (label) => expect(() => evaluate(press, label)).toPass({ timeout: 60_000 }),
      threads: new WorkerThreads(driver.pid!),
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}
