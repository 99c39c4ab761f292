// An error boundary around each page. Without it, a render error would blank the whole tab while it
// continues to donate.
import { Component, type ReactNode } from 'react';
import { Heading } from './router.tsx';

export class PageBoundary extends Component<
  { readonly children: ReactNode },
  { readonly failed: boolean }
> {
  override state = { failed: false };

  static getDerivedStateFromError = () => ({ failed: true });

  override render(): ReactNode {
    return this.state.failed ? <Failed /> : this.props.children;
  }
}

const Failed = () => (
  <>
    <Heading>This page cannot be shown</Heading>
    <p role="alert">
      Part of the page failed to load or has an error. Work in this tab continues, and the other
      pages work. Reload the page when the server can be reached.
    </p>
    <div>
      <button className="btn ghost" type="button" onClick={() => location.reload()}>
        Reload
      </button>
    </div>
  </>
);
