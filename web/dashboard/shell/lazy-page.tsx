// Lazily loaded pages.
import { lazy, type ComponentType } from 'react';

const loaders: (() => Promise<unknown>)[] = [];

/**
 * Fetches the pages one by one, so that they open without the server. A page that fails now is
 * fetched again when it is opened.
 */
export async function prefetchPages(): Promise<void> {
  for (const fetch of loaders) {
    await idle();
    await fetch().catch(() => undefined);
  }
}

/** Safari has no requestIdleCallback. */
const idle = () =>
  new Promise<void>((resolve) => {
    if (typeof requestIdleCallback === 'function')
      requestIdleCallback(() => resolve(), { timeout: 5_000 });
    else setTimeout(resolve, 500);
  });

/** Must be rendered inside `Suspense`. */
export function lazyPage<P extends object>(
  load: () => Promise<ComponentType<P>>,
): ComponentType<P> {
  loaders.push(load);
  return lazy(async () => ({ default: await load() }));
}
