// Lazily loaded pages. Once a page's script has loaded, it renders immediately, without a flash of the fallback.
import { lazy, Suspense, useState, type ComponentType } from 'react';
import { Skeleton } from '../pieces/pieces.tsx';

const wanted: (() => Promise<unknown>)[] = [];

/** Prefetches the pages one by one, so that navigation is instant. A page that fails now is fetched again when it is opened. */
export async function fetchPages(): Promise<void> {
  for (const fetch of wanted) {
    await idle();
    await fetch().catch(() => undefined);
  }
}

/** Safari has no requestIdleCallback. */
const idle = () =>
  new Promise<void>((resolve) => {
    if (typeof requestIdleCallback === 'function') requestIdleCallback(() => resolve(), { timeout: 5_000 });
    else setTimeout(resolve, 500);
  });

export function later<P extends object>(load: () => Promise<ComponentType<P>>): ComponentType<P> {
  let there: ComponentType<P> | undefined;
  const fetch = async () => ({ default: (there ??= await load()) });
  const Coming = lazy(fetch);
  wanted.push(fetch);
  return function LazyPage(props: P) {
    // Fixed while the page is open: switching components would reset its state.
    const [Page] = useState(() => there ?? Coming);
    return (
      <Suspense fallback={<Loading />}>
        <Page {...props} />
      </Suspense>
    );
  };
}

const Loading = () => (
  <div className="card">
    <Skeleton lines={6} label="The page is being fetched" />
  </div>
);
