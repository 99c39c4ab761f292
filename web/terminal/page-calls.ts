// What the hidden page of a terminal and that of a gateway have in common: the site's SDK, and calls with plain data in and out. Faults come back as data too.
import type { connect } from '../sdk/remote/connect.ts';
import type { Net } from '../sdk/remote/net.ts';
import type { Job } from '../sdk/types.ts';

export type Answer<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly code: string; readonly message: string };

/** A function that the page calls in the name of a program outside of it. */
export type PageCall = (...given: never[]) => Promise<unknown>;

export interface Status {
  readonly id: string;
  readonly name: string;
  readonly state: Job['state'];
  readonly reason: string;
  readonly closable: boolean;
  readonly progress: Job['progress'];
  /** Members besides this page. */
  readonly others: number;
  /** On the input table; absent if there are none. */
  readonly notes?: readonly string[];
}

/** @throws Error with code 'unreachable' where the site has none */
export async function sdkOf(url: string): Promise<{ readonly connect: typeof connect }> {
  const site = new URL(url).origin;
  return import(/* @vite-ignore */ `${site}/sdk.js`).catch(() => {
    throw Object.assign(new Error(`${site} has no /sdk.js: is it a Lull site, and is it up?`), { code: 'unreachable' });
  }) as Promise<{ readonly connect: typeof connect }>;
}

export function statusOf({ id, name, state, reason, closable, progress, notes }: Job, net: Net): Status {
  const others = net.peers().filter(({ self }) => !self).length;
  // The SDK of an older site has no notes.
  return { id, name, state, reason, closable, progress, others, ...(notes?.length > 0 && { notes }) };
}

/** connection.ts calls the methods of `here` by name. */
export function offer(here: object): void {
  const answer = async (name: string, args: readonly unknown[]): Promise<Answer<unknown>> => {
    try {
      const call = (here as Record<string, (...given: readonly unknown[]) => Promise<unknown>>)[name]!;
      return { ok: true, value: await call.apply(here, [...args]) };
    } catch (error) {
      const { code = 'internal', message = String(error) } = error as { code?: string; message?: string };
      return { ok: false, code, message };
    }
  };
  // Not `terminal`: the SDK recognises older releases by that name (legacy-terminal.ts).
  Object.assign(globalThis, { lullTerminal: answer });
}
