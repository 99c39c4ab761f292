// Lazily loaded pages. Once a page's script has loaded, it renders immediately, without a flash of
// the fallback.
import { lazy, Suspense, useState, type ComponentType } from 'react';
import { Skeleton } from '../components/widgets.tsx';

const loaders: (() => Promise<unknown>)[] = [];

/**
 * Prefetches the pages one by one, so that navigation is instant. A page that fails now is fetched
 * again when it is opened.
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

export function lazyPage<P extends object>(
  load: () => Promise<ComponentType<P>>,
): ComponentType<P> {
  let loaded: ComponentType<P> | undefined;
  const fetch = async () => ({ default: (loaded ??= await load()) });
  const LazyComponent = lazy(fetch);
  loaders.push(fetch);
  return function LazyPage(props: P) {
    // Fixed while the page is open: switching components would reset its state.
    const [Page] = useState(() => loaded ?? LazyComponent);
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
