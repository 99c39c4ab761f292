// Apps in the hidden page of a terminal or a gateway.
import type { AppInfo, Apps } from '../sdk/app-types.ts';
import { typedCall } from '../text/typed-call.ts';
import type { CallCommand } from './app-arguments.ts';
import { lineOf } from './page-results.ts';

/** A page hears of its group's apps shortly after it has joined; nobody says when that was all of them. */
const listMs = 2_000;
const listed = new WeakMap<Apps, Promise<unknown>>();

export async function allApps(net: Apps): Promise<AppInfo[]> {
  if (!listed.has(net)) listed.set(net, new Promise((resolve) => setTimeout(resolve, listMs)));
  await listed.get(net);
  // The SDK comes from the site, which may be older than this program.
  return (net as Partial<Apps>).findApps?.() ?? net.apps();
}

export interface Answered {
  /** For standard output. */
  readonly text: string;
  readonly fault?: { readonly code: string; readonly message: string };
}

/** Sends all lines at once, in order. */
export async function callLines(
  net: Apps,
  { id, credential, sendsText, printsJson }: CallCommand,
  lines: readonly string[],
): Promise<Answered[]> {
  const app = net.app(id, { credential });
  const { runtime } = app.info ?? (await app.find());
  const textOf = (answer: unknown) => (typeof answer !== 'string' || printsJson ? lineOf(answer) : answer && `${answer}\n`);
  return Promise.all(
    lines.map((line) =>
      app.call(sendsText ? line : typedCall(line, runtime)).then(
        async (answer) => ({ text: await textOf(answer) }),
        ({ code, message }: NonNullable<Answered['fault']>) => ({ text: printsJson ? 'null\n' : '', fault: { code, message } }),
      ),
    ),
  );
}
