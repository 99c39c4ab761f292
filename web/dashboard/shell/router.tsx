// A router on the History API: deep links, the back button, and focus on the new page's heading.
import {
  useEffect,
  useRef,
  useSyncExternalStore,
  type AnchorHTMLAttributes,
  type MouseEvent,
} from 'react';
import { markedLike } from '../../lib/identity/private-link.ts';
import { isFocusAdrift } from './keep-focus.ts';
import { setPageTitle } from './tab-title.ts';

export type Route =
  | {
      readonly page:
        | 'donate'
        | 'jobs'
        | 'new-job'
        | 'samples'
        | 'examples'
        | 'help'
        | 'usage'
        | 'network'
        | 'data'
        | 'settings'
        | 'not-found';
    }
  | { readonly page: 'apps' | 'new-app' | 'operator' }
  | { readonly page: 'job' | 'object' | 'app'; readonly id: string };

export function routeOf(path: string): Route {
  const parts = path.split('/').filter((part) => part !== '');
  if (parts.length === 0) return { page: 'donate' };
  if (parts[0] === 'network' && parts.length === 1) return { page: 'network' };
  if (parts[0] === 'usage' && parts.length === 1) return { page: 'usage' };
  if (parts[0] === 'samples' && parts.length === 1) return { page: 'samples' };
  if (parts[0] === 'examples' && parts.length === 1) return { page: 'examples' };
  if (parts[0] === 'help' && parts.length === 1) return { page: 'help' };
  if (parts[0] === 'settings' && parts.length === 1) return { page: 'settings' };
  if (parts[0] === 'data' && parts.length <= 2)
    return parts.length === 1 ? { page: 'data' } : { page: 'object', id: parts[1]! };
  if (parts[0] === 'operator' && parts.length === 1) return { page: 'operator' };
  if (parts[0] === 'apps' && parts.length === 1) return { page: 'apps' };
  if (parts[0] === 'apps' && parts.length === 2)
    return parts[1] === 'new' ? { page: 'new-app' } : { page: 'app', id: parts[1]! };
  if (parts[0] !== 'jobs' || parts.length > 2) return { page: 'not-found' };
  if (parts.length === 1) return { page: 'jobs' };
  return parts[1] === 'new' ? { page: 'new-job' } : { page: 'job', id: parts[1]! };
}

const listeners = new Set<() => void>();
/** The last in-page navigation, and whether its heading has yet to receive the focus. */
const navigated = { to: '', fresh: false };
const changed = () => {
  navigated.to = location.pathname;
  navigated.fresh = true;
  for (const listener of listeners) listener();
};

function subscribe(listener: () => void): () => void {
  if (listeners.size === 0) globalThis.addEventListener('popstate', changed);
  listeners.add(listener);
  return () => {
    listeners.delete(listener);
    if (listeners.size === 0) globalThis.removeEventListener('popstate', changed);
  };
}

export const usePath = () => useSyncExternalStore(subscribe, () => location.pathname);

export function navigate(path: string, how: 'push' | 'replace' = 'push'): void {
  if (path === location.pathname) return;
  const address = markedLike(path, location.href);
  if (how === 'push') history.pushState(null, '', address);
  else history.replaceState(null, '', address);
  globalThis.scrollTo(0, 0);
  changed();
}

/** A link within the site. Modified clicks are left to the browser: a new tab is a new peer. */
export function Link({
  to,
  onClick,
  ...rest
}: { to: string } & Omit<AnchorHTMLAttributes<HTMLAnchorElement>, 'href'>) {
  const follow = (event: MouseEvent<HTMLAnchorElement>) => {
    onClick?.(event);
    if (
      event.defaultPrevented ||
      event.button !== 0 ||
      event.metaKey ||
      event.ctrlKey ||
      event.shiftKey ||
      event.altKey
    )
      return;
    event.preventDefault();
    navigate(to);
  };
  return <a href={to} onClick={follow} {...rest} />;
}

/**
 * A page's heading. It takes the focus after in-page navigation, so that a screen reader announces
 * the page; a full page load leaves the focus alone.
 */
export function Heading({ children, title }: { children: string; title?: string }) {
  const ref = useRef<HTMLHeadingElement>(null);
  const path = usePath();
  useEffect(() => {
    if (navigated.to !== path) return;
    // A page may replace its heading when it finishes loading: the focus follows unless the user
    // has moved it.
    if (navigated.fresh || isFocusAdrift()) ref.current?.focus({ preventScroll: true });
    navigated.fresh = false;
  }, [path]);
  useEffect(() => {
    setPageTitle(title ?? children);
  }, [title, children]);
  return (
    <h1 ref={ref} tabIndex={-1}>
      {children}
    </h1>
  );
}
